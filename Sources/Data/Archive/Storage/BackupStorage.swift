public import Model

/// A storage for backups, such as a directory or a bucket.
///
/// An object appears only when it is complete, and is never overwritten. Its bytes are first written to a staging file
/// on a local disk, where they can be verified, and are then published under a key. A staging file that is not
/// published leaves nothing behind. Every implementation must pass `BackupStorageConformance`.
///
/// The functions may block their thread. Only `BackupArchive` and `BackupPipeline` may call them, because these use
/// separate threads. All functions throw `ArchiveError`.
///
/// A new storage follows these rules. If it cannot prevent overwriting, it checks first, and documents how long the gap
/// is. It ignores objects with invalid key names. If requests cost time or money, it scans page by page and deletes in
/// batches. The code of an error shows whether a retry can help.
///
/// It recognizes its own leftovers with `UploadJournal` and `StagingFile`, and removes others only when no writer can
/// be active. It limits the silence and not the total time, because a large upload over a slow link is no error. It
/// retries by facts, a limited number of times and with random delays. After a lost answer, it checks what is stored
/// before it repeats a request that is not idempotent.
///
/// Its own tests cover invalid names, timeouts, wrong credentials, a full disk, a connection cut at any byte
/// (`FaultyProxy`), a writer killed in the middle, and two writers of one key.
public protocol BackupStorage: Sendable {
    /// The storage as messages name it: `directory /var/backups/etcd`.
    var location: String { get }

    /// Whether it is a bucket, which charges for each request, and stores or replaces a whole object with one.
    var isBucket: Bool { get }

    /// The address of an object as a person would search for it: a path or a URL.
    func address(of key: ObjectKey) -> String

    /// Opens a staging file for an object.
    ///
    /// - Throws: `ArchiveError` with the code `exists` if an object with this key exists.
    func stage(_ key: ObjectKey) async throws -> StagingFile

    /// Publishes a staging file as the object of a key. After this function returns, the object survives a power
    /// failure.
    ///
    /// - Throws: `ArchiveError` with the code `exists` if another writer published this key in the meantime.
    func publish(_ file: StagingFile, as key: ObjectKey) async throws -> StoredObject

    /// Stores an object that is in memory, with the promises and the errors of `stage` and `publish`.
    func store(_ bytes: [UInt8], as key: ObjectKey) async throws

    /// The bytes of an object.
    ///
    /// - Throws: `ArchiveError` with the code `notFound`, here or when the first piece is read.
    func read(_ key: ObjectKey) async throws -> ByteStream

    /// At least the first `limit` bytes of an object that is not empty; nil reads all.
    func read(_ key: ObjectKey, limit: Int?) async throws -> ByteStream

    /// Whether an object exists.
    func exists(_ key: ObjectKey) async throws -> Bool

    /// The size and the protection of an object, from one request; nil if only a listing shows the size.
    func details(of key: ObjectKey) async throws -> (byteCount: Int, protection: ObjectProtection)?

    /// All objects below a prefix, at any depth, in the order of their keys. An empty prefix lists everything.
    func list(below prefix: ObjectKey) async throws -> [StoredObject]

    /// Passes on the objects below a prefix in any order, so that the caller need not hold them all.
    func scan(below prefix: ObjectKey, _ scope: ListingScope, _ take: (StoredObject) -> Void) async throws

    /// Deletes those of some objects that exist; they are given in the order in which they were written.
    ///
    /// - Throws: The first refusal, as `delete` reports it. Later objects may stay.
    func delete(all keys: [ObjectKey]) async throws

    /// Deletes an object permanently.
    ///
    /// - Throws: `ArchiveError` with the code `notFound` if the object does not exist, `locked` if the storage refuses
    ///   to delete it.
    func delete(_ key: ObjectKey) async throws

    /// Makes room for another object with the same key: deletes the object, or only hides it if it is locked.
    ///
    /// This is for leftovers of interrupted writers. A backup is removed with `delete`.
    ///
    /// - Throws: `ArchiveError`.
    func clear(_ key: ObjectKey) async throws

    /// The time until which the storage refuses to delete an object; nil if it can be deleted.
    ///
    /// - Throws: `ArchiveError` with the code `notFound` if the object does not exist.
    func keptUntil(_ key: ObjectKey) async throws -> Timestamp?

    /// How the storage protects an object.
    func protection(of key: ObjectKey) async throws -> ObjectProtection

    /// How to read deleted objects that the storage may still hold, as a remedy; nil if there are none.
    func remedyForDeleted() async -> String?

    /// The path of the object as a file on this machine; nil if the object must be downloaded.
    func localPath(of key: ObjectKey) async throws -> String?

    /// Deletes the leftovers of interrupted writers below a prefix.
    ///
    /// Active writers, on this or another machine, are not disturbed.
    ///
    /// - Returns: the number of deleted leftovers.
    func removeLeftovers(below prefix: ObjectKey) async throws -> Int
}

extension BackupStorage {
    /// False, because most storages have files.
    public var isBucket: Bool { false }

    /// Reads the whole object, of which the caller takes the beginning.
    public func read(_ key: ObjectKey, limit: Int?) async throws -> ByteStream { try await read(key) }

    /// Looks for the object in a listing of its directory.
    public func exists(_ key: ObjectKey) async throws -> Bool {
        try await list(below: try ObjectKey(Array(key.directory))).contains { $0.key == key }
    }

    /// Nil, because a listing of files costs no more.
    public func details(of key: ObjectKey) async throws -> (byteCount: Int, protection: ObjectProtection)? { nil }

    /// Publishes the bytes from a staging file.
    public func store(_ bytes: [UInt8], as key: ObjectKey) async throws { try await storeStaged(bytes, as: key) }

    func storeStaged(_ bytes: [UInt8], as key: ObjectKey) async throws {
        let file: StagingFile = try await stage(key)
        defer { file.discard() }
        try file.append(bytes)
        _ = try await publish(file, as: key)
    }

    /// Passes on the objects of one listing.
    public func scan(below prefix: ObjectKey, _ scope: ListingScope, _ take: (StoredObject) -> Void) async throws {
        for object in try await list(below: prefix) where scope.includes(object.key) { take(object) }
    }

    /// The objects of a scope, in the order of their keys.
    func list(below prefix: ObjectKey, _ scope: ListingScope) async throws -> [StoredObject] {
        var objects: [StoredObject] = []
        try await scan(below: prefix, scope) { objects.append($0) }
        return objects.sorted { $0.key < $1.key }
    }

    /// Deletes one object after the other.
    public func delete(all keys: [ObjectKey]) async throws { try await delete(each: keys[...]) }

    func delete(each keys: ArraySlice<ObjectKey>) async throws {
        for key in keys {
            try Task.checkCancellation()
            do {
                try await delete(key)
            } catch let error as ArchiveError where error.code == .notFound {
                // It was merged or pruned meanwhile.
            }
        }
    }

    /// Deletes the object, because most storages have no lock on objects.
    public func clear(_ key: ObjectKey) async throws { try await delete(key) }

    /// Nil, because most storages have no lock on objects.
    public func keptUntil(_ key: ObjectKey) async throws -> Timestamp? { nil }

    /// No protection, because most storages have no lock on objects.
    public func protection(of key: ObjectKey) async throws -> ObjectProtection { ObjectProtection() }

    /// Nil, because most storages have no versions.
    public func remedyForDeleted() async -> String? { nil }
}

public struct StoredObject: Sendable, Hashable {
    public let key: ObjectKey
    /// The size in bytes.
    public let byteCount: Int
    public let modified: Timestamp
    /// Whether it is in a class of the storage from which a user may have to retrieve it before it can be read.
    public var isArchived: Bool = false

    /// Creates an entry of a listing.
    public init(key: ObjectKey, byteCount: Int, modified: Timestamp) {
        self.key = key
        self.byteCount = byteCount
        self.modified = modified
    }
}
