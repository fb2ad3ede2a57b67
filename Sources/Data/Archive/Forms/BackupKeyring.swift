public import Crypto

/// The keys of one Secret.
///
/// Every key can decrypt, and the current key encrypts new backups.
public struct BackupKeyring: Sendable, Equatable {
    /// The entry of the Secret that names the current key.
    public static let currentEntry = "current"

    /// The source of the keys, as messages name it: `Secret "backup-keys"`.
    public let source: String
    private let keys: [String: SealingKey]
    private let currentID: String?

    /// Reads the entries of a Secret: each entry is a key of 32 bytes, except `current`, which names the current key.
    ///
    /// - Throws: `ArchiveError` with the code `invalidKey` if an entry is not a valid key or `current` names a missing
    ///   key.
    public init(entries: [String: [UInt8]], source: String) throws(ArchiveError) {
        var keys: [String: SealingKey] = [:]
        var currentID: String?
        for (name, bytes) in entries.sorted(by: { $0.key < $1.key }) {
            if name == Self.currentEntry {
                currentID = String(validating: bytes, as: UTF8.self).map {
                    String($0.drop(while: \.isWhitespace).prefix { !$0.isWhitespace })
                }
                continue
            }
            guard let key = SealingKey(id: name, bytes: bytes) else {
                throw ArchiveError(
                    .invalidKey, source,
                    "entry \"\(name)\" has \(bytes.count) bytes, but a backup key has \(SealingKey.byteCount)")
            }
            keys[name] = key
        }
        if let currentID, keys[currentID] == nil {
            throw ArchiveError(
                .invalidKey, source,
                "entry \"\(Self.currentEntry)\" names the key \"\(currentID)\", which does not exist "
                    + "(keys: \(keys.keys.sorted().joined(separator: ", ")))")
        }
        self.keys = keys
        self.currentID = currentID
        self.source = source
    }

    /// Creates a keyring with one key, which is also the current key.
    public init(_ key: SealingKey, source: String) {
        keys = [key.id: key]
        currentID = key.id
        self.source = source
    }

    /// The entries of the Secret, from which another machine creates the same keyring.
    package var entries: [String: [UInt8]] {
        var entries = keys.mapValues(\.bytes)
        if let currentID { entries[Self.currentEntry] = Array(currentID.utf8) }
        return entries
    }

    /// Whether the Secret has a key with this name.
    public func contains(_ id: String) -> Bool { keys[id] != nil }

    /// All keys, in the order of their names.
    var all: [SealingKey] { keys.values.sorted { $0.id < $1.id } }

    /// The key with the name that a manifest lists; nil without one.
    func key(of manifest: BackupManifest) -> SealingKey? { manifest.stored.encryption.flatMap { keys[$0.keyID] } }

    /// The key that encrypts new backups.
    ///
    /// - Throws: `ArchiveError` with the code `invalidKey` if no current key is set.
    public func current() throws(ArchiveError) -> SealingKey {
        guard let currentID, let key = keys[currentID] else {
            throw ArchiveError(
                .invalidKey, source, "entry \"\(Self.currentEntry)\" is missing")
        }
        return key
    }

    /// The key with a name, which a backup needs.
    static func key(_ id: String, in keyring: BackupKeyring?, of subject: String) throws(ArchiveError) -> SealingKey {
        if let key = keyring?.keys[id] { return key }
        let missing = keyring.map { ", which \($0.source) does not contain" } ?? ", but no keys are configured"
        throw ArchiveError(.keyMissing, subject, "it needs the key \"\(id)\"\(missing)")
    }
}
