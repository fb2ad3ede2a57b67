import Model
import Synchronization

/// The objects that a listing has shown as the versions that count, so that their reads need no listing of versions.
///
/// An object is known by its name and its ETag. One that is deleted or overwritten later is therefore not known.
final class KnownObjects: Sendable {
    /// All but segments, for the whole process: each check of a backup opens its storage again.
    private static let shared: Mutex<[Int: Int]> = Mutex([:])
    private static let mostShared: Int = 200_000
    private static let mostSegments: Int = 1_000_000

    private let segments: Mutex<[Int: Int]> = Mutex([:])
    /// Users with other rights, and readers of another time, see other versions.
    private let view: String

    init(in place: S3Place) {
        view =
            "\(place.host)/\(place.bucket) \(place.credentials.accessKeyID) \(place.versionTime?.nanosecondsSinceEpoch ?? 0)"
    }

    func contains(_ name: String) -> Bool { knownTag(of: name) != nil }

    func contains(_ name: String, tag: String?) -> Bool {
        Self.hash(ofTag: tag).map { knownTag(of: name) == $0 } ?? false
    }

    private func knownTag(of name: String) -> Int? {
        let entry: Int = entry(of: name)
        return segments.withLock { $0[entry] } ?? Self.shared.withLock { $0[entry] }
    }

    /// Notes whether the object that a plain request reads is the one that counts.
    func note(_ name: String, tag: String?, counts: Bool) { note(name, hash: counts ? Self.hash(ofTag: tag) : nil) }

    /// Notes the hash of the ETag of the object that counts; nil if a plain request does not read it.
    func note(_ name: String, hash: Int?) {
        func update(_ entries: inout [Int: Int], limit: Int) {
            if entries.count >= limit { entries = [:] }
            entries[entry(of: name)] = hash
        }
        if VersionChoice.isOfLog(name) {
            segments.withLock { update(&$0, limit: Self.mostSegments) }
        } else {
            Self.shared.withLock { update(&$0, limit: Self.mostShared) }
        }
    }

    /// A hash with the secret key of this process, which takes a tenth of the memory of a name.
    private func entry(of name: String) -> Int { [view, name].hashValue }

    static func hash(ofTag tag: String?) -> Int? {
        guard let tag, !tag.isEmpty else { return nil }
        return (tag.hasPrefix("\"") ? tag : "\"\(tag)\"").hashValue
    }
}
