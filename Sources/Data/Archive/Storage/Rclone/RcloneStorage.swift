import Crypto
import Model
import Synchronization
import System
import Threads

/// A storage in a remote of rclone, which runs once for each request.
///
/// A remote with buckets shows an object only when it is complete. In other remotes, a file is uploaded under a hidden
/// name and then renamed. rclone has no conditional write, so it checks the key before the upload or the renaming. Only
/// writers of the same backup can meet in that time.
///
/// A segment of the change log needs up to five requests. An rclone without progress for three minutes is killed.
struct RcloneStorage: BackupStorage {
    private let place: RclonePlace
    /// The directory for the staging files of this location.
    private let staging: String
    /// How long rclone may make no progress.
    ///
    /// A server needs some of it for the checksum of a large file.
    var silence: Duration = .seconds(180)
    /// The age after which a hidden upload is a leftover, if this machine has no staging file for it.
    var foreignUploadAge: Duration = .seconds(86_400)

    /// Each process needs about 50 MiB.
    ///
    /// A remote that hangs takes no turns from the others.
    private static let turns: Mutex<[String: Limiter]> = Mutex([:])
    private static let callsAtOnce: Int = 6
    private static let owner: String = "rclone"
    private let hasBuckets: SharedFlag = SharedFlag()
    private let hasFiles: SharedFlag = SharedFlag()

    init(_ place: RclonePlace, stagingDirectory: String) {
        self.place = place
        staging = "\(stagingDirectory)/\(Hex.encode(SHA256.hash(place.target([])).prefix(8)))"
    }

    var location: String { "rclone:\(place.target([]))" }

    func address(of key: ObjectKey) -> String { "rclone:\(place.target(key.components))" }

    func localPath(of key: ObjectKey) async throws -> String? { nil }

    func stage(_ key: ObjectKey) async throws -> StagingFile {
        guard try await !exists(key.components) else { throw alreadyThere(key) }
        return try StagingFile.create(for: key, below: staging, owner: Self.owner)
    }

    /// Uploads a file; rclone compares its size, and its checksum if the remote has one.
    func publish(_ file: StagingFile, as key: ObjectKey) async throws -> StoredObject {
        if try await isBucketBased() {
            try await run(["copyto", "--ignore-existing", "--error-on-no-transfer", file.path], key.components)
        } else {
            let hidden: [String] = Array(key.directory) + file.path.split(separator: "/").suffix(1).map(String.init)
            try await run(["copyto", "--no-check-dest", file.path], hidden)
            try await run(["moveto", "--ignore-existing", place.target(hidden)], key.components)
            if try await exists(hidden) {
                try await run(["deletefile"], hidden)
                throw alreadyThere(key)
            }
        }
        file.discard()
        return StoredObject(key: key, byteCount: file.byteCount, modified: .now)
    }

    func read(_ key: ObjectKey) async throws -> ByteStream {
        // Without the option, rclone lists the whole directory.
        var opened: (RcloneCall, [UInt8]?)?
        do {
            opened = try await start(["cat", "--no-traverse"], key.components) { ($0, try $0.next()) }
        } catch let error as ArchiveError where error.code == .notFound {}
        let (call, first): (RcloneCall, [UInt8]?) =
            if let opened, opened.1 != nil { opened } else { try await openInDirectory(key) }
        let isBegun: SharedFlag = SharedFlag()
        return ByteStream {
            defer { isBegun.set() }
            return isBegun.isSet ? try call.next() : first
        }
    }

    /// Opens an object of which rclone has printed nothing.
    ///
    /// rclone takes a missing object in a bucket for an empty directory, and some backends do so after any error. Through
    /// the directory, it reports errors.
    private func openInDirectory(_ key: ObjectKey) async throws -> (RcloneCall, [UInt8]?) {
        guard let size = try await listedSize(of: key) else { throw missing(key) }
        let opened: (RcloneCall, [UInt8]?) = try await start(["cat"] + Self.only(key), Array(key.directory)) {
            ($0, try $0.next())
        }
        guard opened.1 != nil || size == 0 else {
            throw ArchiveError(.storageUnavailable, address(of: key), "rclone lists the object, but does not read it")
        }
        return opened
    }

    /// The size of an object in the listing of its directory; nil if it is not listed.
    private func listedSize(of key: ObjectKey) async throws -> Int64? {
        let command: [String] = ["lsjson", "--files-only", "--no-mimetype", "--no-modtime"] + Self.only(key)
        return try await document(command, Array(key.directory))?.array?.first?["Size"]?.integer
    }

    /// The options that select one object in its directory; a key has no character of a pattern.
    private static func only(_ key: ObjectKey) -> [String] {
        ["--max-depth=1", "--include=/\(key.components.last ?? "")"]
    }

    func list(below prefix: ObjectKey) async throws -> [StoredObject] {
        try await files(below: prefix).compactMap { file in
            // Hidden uploads and the files of other programs have names that are not valid keys.
            guard let key = try? ObjectKey(file.components) else { return nil }
            return StoredObject(
                key: key, byteCount: file.byteCount,
                modified: Timestamp(nanosecondsSinceEpoch: file.modifiedNanoseconds))
        }.sorted { $0.key < $1.key }
    }

    func delete(_ key: ObjectKey) async throws {
        do {
            try await run(["deletefile"], key.components)
        } catch let error as ArchiveError {
            // rclone 1.60 has no code for a missing file here.
            throw try await listedSize(of: key) == nil ? missing(key) : error
        }
        // The data is the last file of a backup. rclone removes only an empty directory.
        if key.components.count > 1, key.components.last?.hasPrefix(BackupID.snapshotName) ?? false {
            _ = try? await run(["rmdir"], Array(key.directory))
        }
    }

    /// Deletes the staging files that no writer holds, with their hidden uploads, and old uploads of other writers.
    func removeLeftovers(below prefix: ObjectKey) async throws -> Int {
        func staged() throws -> Set<[String]> {
            Set(try FileTree.files(below: staging, hidden: true).map(\.components))
        }
        let before: Set<[String]> = try staged()
        var count: Int = try await DirectoryStorage(path: staging, owner: Self.owner).removeLeftovers(below: prefix)
        let active: Set<[String]> = try staged()
        let oldest: Int64 = (Timestamp.now - foreignUploadAge).nanosecondsSinceEpoch
        for file in try await files(below: prefix) {
            guard file.components.last?.hasPrefix(StagingFile.prefix + Self.owner) ?? false,
                !active.contains(file.components),
                before.contains(file.components) || file.modifiedNanoseconds < oldest
            else { continue }
            // A leftover that cannot be deleted must not prevent backups.
            if (try? await run(["deletefile"], file.components)) != nil { count += 1 }
        }
        return count
    }

    /// All files below a prefix, with their names from the root of the storage.
    private func files(below prefix: ObjectKey) async throws -> [FileTree.Entry] {
        let command: [String] = ["lsjson", "--recursive", "--files-only", "--no-mimetype", "--use-server-modtime"]
        var listing: Value? = try await document(command, prefix.components)
        // rclone has the same code for a missing directory and for one that is deleted further down while it lists.
        if listing == nil { listing = try await document(command, prefix.components) }
        return try (listing?.array ?? []).map { file in
            guard let path = file["Path"]?.string, let size = file["Size"]?.integer else { throw unreadable }
            let modified: Timestamp = file["ModTime"]?.string.flatMap { Timestamp($0) } ?? .now
            return FileTree.Entry(
                components: prefix.components + path.split(separator: "/").map(String.init), byteCount: Int(size),
                modifiedNanoseconds: modified.nanosecondsSinceEpoch)
        }
    }

    private func exists(_ names: [String]) async throws -> Bool {
        try await document(["lsjson", "--stat", "--no-mimetype", "--no-modtime"], names)?["IsDir"] == false
    }

    private func isBucketBased() async throws -> Bool {
        if !hasBuckets.isSet, !hasFiles.isSet {
            let answer: Value? = try await document(["backend", "features"], [])
            (answer?[path: "Features", "BucketBased"] == true ? hasBuckets : hasFiles).set()
        }
        return hasBuckets.isSet
    }

    /// The output of a command as JSON; nil if the file or directory does not exist.
    private func document(_ command: [String], _ names: [String]) async throws -> Value? {
        do {
            let bytes: [UInt8] = try await run(command, names)
            guard let document = try? Value(json: bytes) else { throw unreadable }
            return document
        } catch let error as ArchiveError where error.code == .notFound {
            return nil
        }
    }

    @discardableResult
    private func run(_ command: [String], _ names: [String]) async throws -> [UInt8] {
        try await start(command, names) { call in
            var output: [UInt8] = []
            while let piece = try call.next() { output += piece }
            return output
        }
    }

    /// Starts a command whose last argument is a file or directory of the storage, and runs `body` in its turn.
    private func start<Result: Sendable>(
        _ command: [String], _ names: [String], _ body: @escaping @Sendable (RcloneCall) throws -> Result
    ) async throws -> Result {
        let limiter: Limiter = Self.turns.withLock { all in
            let limiter: Limiter = all[place.remote] ?? Limiter(limit: Self.callsAtOnce)
            all[place.remote] = limiter
            return limiter
        }
        let target: String = place.target(names)
        return try await limiter.run {
            try await BlockingTask.run {
                try body(try RcloneCall(command + [target], in: place, about: "rclone:\(target)", silence: silence))
            }
        }
    }

    private var unreadable: ArchiveError {
        ArchiveError(
            .storageUnavailable, location, "the output of rclone cannot be read", remedy: "use rclone 1.60 or later")
    }

    private func missing(_ key: ObjectKey) -> ArchiveError {
        ArchiveError(.notFound, address(of: key), "the object does not exist")
    }

    private func alreadyThere(_ key: ObjectKey) -> ArchiveError {
        ArchiveError(.exists, address(of: key), "the object already exists")
    }
}
