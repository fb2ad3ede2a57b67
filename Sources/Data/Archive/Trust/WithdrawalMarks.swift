import Crypto
import Model

/// Decides which marks of withdrawn objects count in one incarnation, from a listing alone.
///
/// Anyone who may write to a storage can add or remove a mark. With keys, a mark therefore has a second object beside
/// it, whose name ends with an HMAC, and each later manifest lists it. Either of them proves it.
struct WithdrawalMarks {
    /// What the HMAC in the name of an object states about a mark.
    enum Statement: String {
        case withdrawn = "withdrawn 1"
        case reinstated = "reinstated 1"
    }

    /// The name of the mark in the directory of a backup.
    static let ofBackup: String = "withdrawn"
    private static let digits: Int = 32

    /// The marks that the storage has, by their paths below the incarnation.
    private(set) var present: Set<String> = []
    /// The marks that have a proof or are listed, also if they were removed.
    private(set) var proven: Set<String> = []
    /// The marks that were taken back.
    private(set) var reinstated: Set<String> = []

    /// Judges the marks among some objects; `listed` are those that authenticated manifests name.
    init(among objects: some Sequence<ObjectKey>, listed: Set<String>, keys: BackupKeyring?) {
        for object in objects {
            guard let mark = Self.mark(of: object) else { continue }
            guard mark != object else {
                present.insert(Self.path(of: mark))
                continue
            }
            func states(_ statement: Statement) -> Bool {
                keys?.all.contains { Self.proof(of: mark, is: statement, with: $0) == object } ?? false
            }
            if states(.withdrawn) { proven.insert(Self.path(of: mark)) }
            if states(.reinstated) { reinstated.insert(Self.path(of: mark)) }
        }
        proven.formUnion(listed.subtracting(reinstated))
    }

    /// The names of the marks of segments that exist or are proven.
    var ofSegments: Set<String> {
        let directory: String = ChangeLog.place + "/"
        return Set(
            present.union(proven).filter { $0.hasPrefix(directory) }.map { String($0.dropFirst(directory.count)) })
    }

    /// The object that proves a statement about a mark.
    static func proof(of mark: ObjectKey, is statement: Statement, with key: SealingKey) -> ObjectKey {
        let code: Substring = key.code(of: Array(mark.description.utf8), for: statement.rawValue).prefix(digits)
        return ObjectKey(directory: Array(mark.directory), name: "\(mark.components.last ?? "").\(code)")
    }

    /// The mark that an object is, or about which it may be a statement; nil for any other object.
    static func mark(of object: ObjectKey) -> ObjectKey? {
        guard let name = object.components.last, name.hasPrefix(ofBackup) else { return nil }
        guard name.dropLast(digits).hasSuffix(".") else { return object }
        return ObjectKey(directory: Array(object.directory), name: String(name.dropLast(digits + 1)))
    }

    /// The path of a mark below its incarnation.
    static func path(of mark: ObjectKey) -> String { mark.components.suffix(2).joined(separator: "/") }

    /// Whether a mark counts; one that `needsProof` does not count only because it exists.
    func counts(_ path: String, needsProof: Bool) -> Bool {
        proven.contains(path) || !needsProof && present.contains(path)
    }
}
