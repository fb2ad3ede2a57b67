import Crypto
import Model

/// Proves that the manifest of an encrypted backup was written by someone who has its key.
///
/// The encrypted data announces it, so it cannot be removed unnoticed.
struct ManifestAuthentication: Structure {
    /// Distinguishes another key of the same name from a changed manifest.
    var keyCheck: String = ""
    var mac: String = ""
    /// Whether unencrypted objects were left after this backup when it was encrypted later.
    var precedesUnencrypted: Bool = false
    /// The marks that counted when the manifest was written, by their paths below the incarnation.
    var marks: [String] = []

    /// How many marks a manifest lists, so that it stays far below its limit.
    private static let mostMarks: Int = 5000

    static let fields: [Field<ManifestAuthentication>] = [
        Field("keyCheck", \.keyCheck, "Identifies the key.", required: true),
        Field("mac", \.mac, "The HMAC of the manifest without this member."),
        Field("precedesUnencrypted", \.precedesUnencrypted, "Whether unencrypted objects may follow the backup."),
        Field("marks", \.marks, "The marks of withdrawn objects that counted at that time."),
    ]

    init() {}

    /// Adds it to a manifest whose other members are final.
    func sign(_ manifest: inout BackupManifest, with key: SealingKey) throws {
        var signed: ManifestAuthentication = self
        signed.keyCheck = Self.check(of: key)
        signed.marks = Array(marks.sorted().suffix(Self.mostMarks))
        manifest.authentication = signed
        // The code covers the values that a reader gets from the text.
        let document: ManifestDocument = try ManifestDocument(bytes: manifest.bytes, subject: manifest.id.description)
        manifest.authentication?.mac = Self.mac(of: document, with: key)
    }

    /// Whether a stored manifest is proven; false without an authentication or without its key.
    ///
    /// - Throws: `ArchiveError` with the code `invalidManifest` if it was changed.
    static func proves(_ document: ManifestDocument, keys: BackupKeyring?, subject: String) throws(ArchiveError) -> Bool
    {
        guard let own = document.manifest.authentication, let key = keys?.key(of: document.manifest),
            own.keyCheck == check(of: key)
        else { return false }
        guard ConstantTime.areEqual(Array(own.mac.utf8), Array(mac(of: document, with: key).utf8)) else {
            throw ArchiveError(
                .invalidManifest, subject, "the manifest was changed after it was written",
                remedy: "put the original back or use another backup, and find out who writes to the storage")
        }
        return true
    }

    /// Checks that the manifest which encrypted data announces has not lost its authentication.
    ///
    /// The `key` is the one with the name in the header; nil if it is not at hand.
    ///
    /// - Throws: `ArchiveError` with the code `contradiction`.
    static func require(
        of manifest: BackupManifest, announcedBy header: SealedHeader, key: SealingKey?, subject: String
    )
        throws(ArchiveError)
    {
        let keyCheck: String? = manifest.authentication?.keyCheck
        let namesOtherKey: Bool = key.map { header.isOpened(by: $0) && check(of: $0) != keyCheck } ?? false
        guard header.announcesManifest, keyCheck == nil || namesOtherKey else { return }
        throw ArchiveError(.contradiction, subject, "the authentication of its manifest was removed or replaced")
    }

    private static func check(of key: SealingKey) -> String { String(key.code(of: [], for: "key check 1").prefix(16)) }

    private static func mac(of document: ManifestDocument, with key: SealingKey) -> String {
        key.code(of: canonical(document.authenticated), for: "manifest 1")
    }

    /// One form for all texts of a document, whatever their spacing and order: bencode, with three further types.
    private static func canonical(_ value: Value) -> [UInt8] {
        func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }
        switch value {
        case .null: return bytes("n")
        case .bool(let flag): return bytes(flag ? "t" : "f")
        case .integer(let number): return bytes("i\(number)e")
        case .double(let number): return bytes("r\(number.bitPattern)e")
        case .string(let text), .numeral(let text): return bytes("\(text.utf8.count):\(text)")
        case .array(let items): return bytes("l") + items.flatMap(canonical) + bytes("e")
        case .object(let members):
            let sorted: [(key: String, value: Value)] = members.sorted {
                $0.key.utf8.lexicographicallyPrecedes($1.key.utf8)
            }
            let pairs: [UInt8] = sorted.flatMap { canonical(.string($0.key)) + canonical($0.value) }
            return bytes("d") + pairs + bytes("e")
        }
    }
}
