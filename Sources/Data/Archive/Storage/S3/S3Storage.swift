import Crypto
import Glibc
public import Model
import Synchronization
public import Transport

/// A storage that keeps every object in a bucket of an S3-compatible object storage.
///
/// Objects are staged as files on this machine and then uploaded, in one request or in parts. S3 shows an object only
/// when it is complete. Conditional requests (`If-None-Match: *`) prevent two writers from writing the same key, if the
/// server supports them. Otherwise the key is checked just before the write. This leaves a window of milliseconds, and
/// only writers of the same backup can be affected.
///
/// OpenStack Swift answers a conditional request with 501, and Ceph's gateway 16.2 ignores the condition when it
/// completes parts. After each upload, the size of the object and a token that only this upload has are checked, so a
/// writer notices that its object was replaced.
///
/// A file up to 8 MiB is sent in one request, a larger one in parts, three at a time. Uploads without a journal may
/// belong to another machine, and are ended only after a day without a new part.
public struct S3Storage: BackupStorage {
    let client: S3Client
    /// The directory for the staging files of this location.
    let staging: String
    /// Whether the server does not support conditional requests.
    let lacksConditions = SharedFlag()
    /// Whether the bucket requires a `Content-MD5` with every body.
    let wantsMD5 = SharedFlag()
    /// The leftovers that could not be deleted, and are overwritten instead.
    let replaceable: SharedKeys = SharedKeys()
    let versions: S3Versions
    let trust: WriteTrust = WriteTrust()

    /// The header field with the token that identifies the writer of an object.
    static let tokenField = "x-amz-meta-lodestone-token"

    /// Uses a location in an object storage.
    ///
    /// - Parameters:
    ///   - place: the location of the objects.
    ///   - stagingDirectory: an absolute path on this machine for staging files; the directory is created when needed.
    ///   - engine: the HTTP engine for all requests.
    ///   - options: sizes and time limits.
    public init(_ place: S3Place, stagingDirectory: String, engine: HTTPEngine, options: S3Options = S3Options()) {
        client = S3Client(place, engine: engine, options: options)
        versions = S3Versions(client: client)
        let digest = SHA256.hash("\(place.endpoint.url) \(place.bucket) \(place.prefix)")
        staging = "\(stagingDirectory)/\(Hex.encode(digest.prefix(8)))"
        if place.lock != nil { wantsMD5.set() }
    }

    var place: S3Place { client.place }
    var options: S3Options { client.options }

    /// The location as messages name it.
    public var location: String { place.location }

    /// True.
    public var isBucket: Bool { true }

    /// The object's `s3://` address.
    public func address(of key: ObjectKey) -> String { place.address(of: key.description) }

    /// Opens a staging file, after it checked that the key is not in use.
    ///
    /// - Throws: `ArchiveError`.
    public func stage(_ key: ObjectKey) async throws -> StagingFile {
        try await requireFree(key)
        return try StagingFile.create(for: key, below: staging, owner: "s3")
    }

    func requireFree(_ key: ObjectKey) async throws {
        if !replaceable.contains(key), try await exists(key) { throw alreadyThere(key) }
    }

    /// The bytes of an object.
    ///
    /// A broken connection is resumed at the same position.
    ///
    /// - Throws: `ArchiveError`.
    public func read(_ key: ObjectKey) async throws -> ByteStream { try await read(key, limit: nil) }

    /// The first bytes of an object that is not empty; a download that is abandoned would still be charged.
    public func read(_ key: ObjectKey, limit: Int?) async throws -> ByteStream {
        let name: String = place.name(of: key)
        let download: S3Download = try await translatingFailures(of: subject(key)) {
            try await versions.withVersion(of: name) { version in
                let download: S3Download = S3Download(
                    client: client, name: name, version: version, limit: limit, subject: subject(key))
                try await download.begin()
                return (download, await download.tag)
            }
        }
        return ByteStream { try await download.next() }
    }

    /// All objects below a prefix that have valid keys.
    ///
    /// - Throws: `ArchiveError`.
    public func list(below prefix: ObjectKey) async throws -> [StoredObject] {
        try await list(below: prefix, .all)
    }

    /// Passes on the objects page by page.
    ///
    /// - Throws: `ArchiveError`.
    public func scan(below prefix: ObjectKey, _ scope: ListingScope, _ take: (StoredObject) -> Void) async throws {
        try await translatingFailures(of: location) {
            let log: String? = scope.hasSegments ? Self.onlyLog(below: prefix).map(place.beginning) : nil
            try await versions.scan(below: place.beginning(below: prefix), scope, log: log) { listed in
                if let object = stored(listed), object.key.isBelow(prefix), scope.includes(object.key) { take(object) }
            }
        }
    }

    /// The directory of the log, if a prefix is that or the one of its incarnation.
    private static func onlyLog(below prefix: ObjectKey) -> ObjectKey? {
        let log: ObjectKey = ObjectKey(directory: Array(prefix.components.prefix(3)), name: ChangeLog.place)
        return prefix.components.count == 3 || prefix.components.count == 4 && prefix == log ? log : nil
    }

    /// Nil for a name that is no valid key, and so belongs to another program.
    func stored(_ object: S3Listing.Object) -> StoredObject? {
        let root: String = place.prefix.isEmpty ? "" : place.prefix + "/"
        let names: [String] = object.name.utf8.dropFirst(root.utf8.count).split(
            separator: UInt8(ascii: "/"), omittingEmptySubsequences: false
        ).map { String(decoding: $0, as: UTF8.self) }
        guard object.name.hasPrefix(root), let key = try? ObjectKey(names) else { return nil }
        var stored: StoredObject = StoredObject(key: key, byteCount: object.byteCount, modified: object.modified)
        stored.isArchived = object.isArchived
        return stored
    }

    /// Deletes many objects with few requests.
    ///
    /// - Throws: `ArchiveError`.
    public func delete(all keys: [ObjectKey]) async throws { try await BatchDeletion(storage: self).run(keys) }

    /// Deletes an object, unless an object lock protects it.
    ///
    /// In a bucket with versions this hides the object. The rules of the bucket apply to its older versions.
    ///
    /// - Throws: `ArchiveError` with the code `locked` if the object is protected.
    public func delete(_ key: ObjectKey) async throws {
        guard !place.isAppendOnly else {
            throw ArchiveError(
                .locked, subject(key), "the storage is append-only",
                remedy: "let a lifecycle rule of the bucket delete it")
        }
        try await translatingFailures(of: subject(key)) {
            // S3 reports no error for a missing object, nor for a locked object in a bucket with versions.
            if let lock = try await facts(of: key).lock, lock.holds(at: .now) {
                throw ArchiveError(.locked, subject(key), lock.description)
            }
            guard try await remove(key) else {
                throw ArchiveError(
                    .accessDenied, subject(key), "the storage answered 403 (AccessDenied) to the deletion",
                    remedy: "give the user s3:DeleteObject, or set s3.appendOnly: true in the storage")
            }
        }
    }

    /// Deletes an object, or hides it if an object lock protects it.
    ///
    /// A bucket with object lock always has versions. There the request hides the object, and its locked version stays.
    /// Without the right to delete, the next object that this storage publishes with the key replaces it.
    ///
    /// - Throws: `ArchiveError`.
    public func clear(_ key: ObjectKey) async throws {
        do {
            if !place.isAppendOnly, try await translatingFailures(of: subject(key), { try await remove(key) }) {
                return
            }
        } catch let error as ArchiveError where error.code == .locked {
            // The write shows whether the rule of the bucket forbids that too.
        }
        replaceable.insert(key)
    }

    /// Sends a deletion; false if the user may not delete.
    private func remove(_ key: ObjectKey) async throws -> Bool {
        do {
            try await client.send(S3Request("DELETE", place.name(of: key)))
        } catch let failure as S3Failure where failure.isNotFound {
            // Another process deleted the object first.
        } catch let failure as S3Failure where failure.isDenied && failure.archiveError("", in: place).code != .locked {
            return false
        }
        return true
    }

    /// The end of the object's lock; tomorrow for a legal hold, which ends only when a user removes it.
    ///
    /// - Throws: `ArchiveError`.
    public func keptUntil(_ key: ObjectKey) async throws -> Timestamp? { try await facts(of: key).lock?.end(at: .now) }

    /// The lock of the version that is read.
    ///
    /// A legal hold promises no time.
    ///
    /// - Throws: `ArchiveError`.
    public func protection(of key: ObjectKey) async throws -> ObjectProtection { try await facts(of: key).protection }

    /// The size and the lock of the version that is read.
    public func details(of key: ObjectKey) async throws -> (byteCount: Int, protection: ObjectProtection)? {
        let found: ObjectFacts = try await facts(of: key)
        return found.byteCount.map { ($0, found.protection) }
    }

    /// Names the option or the permissions with which deleted versions are read.
    public func remedyForDeleted() async -> String? {
        await versions.remedy(below: place.prefix.isEmpty ? "" : place.prefix + "/")
    }

    /// What the header fields show of the version that is read.
    private struct ObjectFacts {
        let lock: ObjectLock?
        let isHidden: Bool
        let byteCount: Int?

        var protection: ObjectProtection {
            ObjectProtection(lockedUntil: lock?.until.flatMap { $0 > .now ? $0.wholeSeconds : nil }, isHidden: isHidden)
        }
    }

    private func facts(of key: ObjectKey) async throws -> ObjectFacts {
        let name: String = place.name(of: key)
        return try await translatingFailures(of: subject(key)) {
            try await versions.withVersion(of: name) { version in
                guard
                    let head = try await translatingFailures(
                        of: subject(key), { try await client.head(name, version: version) })
                else {
                    throw ArchiveError(.notFound, subject(key), "the object does not exist")
                }
                let size: Int? = head.header("content-length").flatMap { Int($0) }
                return (
                    ObjectFacts(lock: ObjectLock(head), isHidden: version != nil, byteCount: size), head.header("etag")
                )
            }
        }
    }

    /// Nil, because objects must be downloaded.
    public func localPath(of key: ObjectKey) async throws -> String? { nil }

    // MARK: Shared by the extensions of this type

    /// An object as messages name it.
    func subject(_ key: ObjectKey) -> String { "\(address(of: key)) at \(place.endpoint.url)" }

    /// Whether a plain request finds an object.
    public func exists(_ key: ObjectKey) async throws -> Bool {
        try await translatingFailures(of: subject(key)) {
            let name: String = place.name(of: key)
            do {
                return try await client.head(name) != nil
            } catch let failure as S3Failure where failure.status == 403 && failure.code.isEmpty {
                // Amazon answers so for a missing object if the user may list only some prefixes.
                return try await S3Listing(client: client).objects(below: name).contains { $0.name == name }
            }
        }
    }

    func alreadyThere(_ key: ObjectKey) -> ArchiveError {
        ArchiveError(.exists, subject(key), "the object already exists")
    }

    /// Converts failed requests to errors of the archive.
    func translatingFailures<Result>(of subject: String, _ body: () async throws -> Result) async throws -> Result {
        do {
            return try await body()
        } catch let failure as S3Failure {
            throw failure.archiveError(subject, in: place)
        }
    }
}

/// A set of keys that all copies of a storage share.
final class SharedKeys: Sendable {
    private let keys: Mutex<Set<ObjectKey>> = Mutex([])

    func contains(_ key: ObjectKey) -> Bool { keys.withLock { $0.contains(key) } }
    func insert(_ key: ObjectKey) { keys.withLock { _ = $0.insert(key) } }
    func remove(_ key: ObjectKey) { keys.withLock { _ = $0.remove(key) } }
}

/// A property of the server that the storage detected, shared by all copies of the storage.
final class SharedFlag: Sendable {
    private let state = Atomic<Bool>(false)

    /// Whether the property was detected.
    var isSet: Bool { state.load(ordering: .relaxed) }

    /// Records that the property was detected.
    func set() { state.store(true, ordering: .relaxed) }
}
