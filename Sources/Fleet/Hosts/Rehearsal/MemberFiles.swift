import Etcd
import Glibc
import System

/// The database, the raft snapshots and the write-ahead log of a member, which may be running.
package struct MemberFiles: Sendable {
    /// The data directory, as in etcd's `--data-dir`.
    let directory: String
    private let logDirectory: String

    /// How long a copy waits for a pause between the member's transactions and compactions.
    private static let patience: Duration = .seconds(300)
    private static let attempts: Int = 4
    private static let piece: Int = 4 << 20

    /// Describes the files; `logDirectory` is etcd's `--wal-dir`.
    package init(in directory: String, logDirectory: String? = nil) {
        (self.directory, self.logDirectory) = (directory, logDirectory ?? "\(directory)/member/wal")
    }

    var database: String { "\(snapshotDirectory)/db" }
    private var snapshotDirectory: String { "\(directory)/member/snap" }

    /// The paths of the files of the log, in order.
    func logs() throws -> [String] { try Self.paths(in: logDirectory, ending: ".wal") }

    /// The raft index of the newest raft snapshot, whose file has the name `TERM-INDEX.snap`; 0 if there is none.
    func snapshotIndex() throws -> UInt64 {
        try Self.paths(in: snapshotDirectory, ending: ".snap").compactMap {
            UInt64($0.dropLast(5).suffix(16), radix: 16)
        }
        .max() ?? 0
    }

    /// The size of a copy in bytes.
    func byteCount() throws -> Int { try ([database] + logs() + snapshots()).compactMap(LocalFiles.size).reduce(0, +) }

    /// Throws unless the database and the log exist and can be read.
    package func requirePresent() throws {
        guard access(database, R_OK) == 0 else {
            throw RehearsalError(
                errno == EACCES
                    ? "you may not read \(database); use sudo, or the user that runs etcd"
                    : "\(database) does not exist; name the --data-dir of an etcd member")
        }
        guard try !logs().isEmpty else {
            throw RehearsalError("\(logDirectory) has no write-ahead log; name the member's --wal-dir")
        }
    }

    /// Makes a copy such as a crash of the member would leave; the original is only read, and never locked.
    func copy(as name: String, in room: RehearsalRoom) throws -> MemberFiles {
        let copy: MemberFiles = MemberFiles(in: "\(room.path)/\(name)")
        for _ in 0..<Self.attempts {
            try LocalFiles.removeTree(copy.directory)
            try LocalFiles.makeDirectory(copy.snapshotDirectory)
            try LocalFiles.makeDirectory(copy.logDirectory)
            if try attempt(copy, room) { return copy }
        }
        throw RehearsalError(
            "the member compacted or replaced its files during each of \(Self.attempts) copies; try again when it is "
                + "less busy")
    }

    /// etcd needs a database that is not older than the raft snapshots, and a log that is not older than the database.
    ///
    /// - Returns: false if the member has changed what was being copied.
    private func attempt(_ copy: MemberFiles, _ room: RehearsalRoom) throws -> Bool {
        var opened: [Int32] = []
        defer { for file in opened { close(file) } }
        func open(_ paths: [String]) throws -> [(path: String, file: Int32)] {
            try paths.compactMap { path in
                let file: Int32 = Glibc.open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
                // etcd deletes its oldest files at any time. Open ones stay readable.
                guard file >= 0 || errno == ENOENT else { throw NodeError.failed("open", path) }
                if file >= 0 { opened.append(file) }
                return file >= 0 ? (path, file) : nil
            }
        }
        let source: Int32 = try LocalFiles.open(database, O_RDONLY)
        opened.append(source)
        try awaitCompaction(of: source, room)
        let oldest: String? = try logs().first
        let snapshots: [(path: String, file: Int32)] = try open(snapshots())
        let start: DatabaseMoment = try moment(of: source)
        let logs: [(path: String, file: Int32)] = try open(logs())
        guard let last = logs.last, logs.first?.path == oldest, isDatabase("/proc/self/fd/\(source)") else {
            return false
        }
        func place(of path: String, in folder: String) -> String {
            "\(folder)/\(path.split(separator: "/").last ?? "")"
        }
        // The log ends as soon after the database as possible.
        try Self.transfer(last.file, last.path, to: place(of: last.path, in: copy.logDirectory), room)
        try Self.trim(place(of: last.path, in: copy.logDirectory), copiedFrom: last.file)
        try Self.transfer(source, database, to: copy.database, upTo: start.byteCount, replacing: start.pages, room)
        guard start.lasts(until: try moment(of: source)) else { return false }
        for (files, folder) in [(logs.dropLast(), copy.logDirectory), (snapshots[...], copy.snapshotDirectory)] {
            for (path, file) in files { try Self.transfer(file, path, to: place(of: path, in: folder), room) }
        }
        return true
    }

    /// Whether a path leads to the present database; a defragmentation or a received snapshot replaces that file.
    func isDatabase(_ path: String) -> Bool { File.isSame(database, path) }

    private func moment(of source: Int32) throws -> DatabaseMoment {
        let deadline: ContinuousClock.Instant = .now + Self.patience
        while .now < deadline {
            try Task.checkCancellation()
            if let moment = try DatabaseMoment(of: source, path: database) { return moment }
            usleep(7_000)
        }
        throw RehearsalError("the member writes \(database) without any pause; try again when it is less busy")
    }

    /// Waits while a compaction makes progress; that of a stopped member makes none.
    private func awaitCompaction(of source: Int32, _ room: RehearsalRoom) throws {
        let deadline: ContinuousClock.Instant = .now + Self.patience
        while .now < deadline, case let earlier = try moment(of: source), earlier.isCompacting {
            try room.check()
            usleep(500_000)
            if earlier.lasts(until: try moment(of: source)) { return }
        }
    }

    /// Removes the end of a copied log file if the member was writing there; damage of the original stays in the copy.
    private static func trim(_ path: String, copiedFrom source: Int32) throws {
        let end: Int = try WriteAheadLog.validLength(of: path)
        let copied: [UInt8] = try LocalFiles.read(path, from: end, upTo: piece) ?? []
        let present: [UInt8] = try LocalFiles.read("/proc/self/fd/\(source)", from: end, upTo: piece) ?? []
        let isDamaged: Bool = copied.prefix(8).contains { $0 != 0 } && copied == present
        guard isDamaged || truncate(path, off_t(end)) == 0 else { throw NodeError.failed("truncate", path) }
    }

    /// Copies by reading, because a clone of the file would block the member's writes while it is made.
    private static func transfer(
        _ source: Int32, _ name: String, to path: String, upTo limit: Int = .max, replacing pages: [Int: [UInt8]] = [:],
        _ room: RehearsalRoom
    ) throws {
        let target: Int32 = try LocalFiles.open(path, O_WRONLY | O_CREAT | O_EXCL)
        defer { close(target) }
        let buffer: UnsafeMutableRawBufferPointer = .allocate(byteCount: piece, alignment: 16)
        defer { buffer.deallocate() }
        var position: Int = 0
        while case let count = min(limit - position, try LocalFiles.read(source, name, into: buffer, at: position)),
            count > 0
        {
            try room.check()
            let code: Int32 = PacedWriting.write(.init(rebasing: buffer[..<count]), to: target, at: position)
            guard code == 0 else { throw NodeError.system(call: "write", path: path, code: code) }
            position += count
        }
        for (offset, bytes) in pages { try LocalFiles.write(bytes, to: target, path, at: offset) }
    }

    /// The raft snapshots, and databases that the member has received and not used yet.
    private func snapshots() throws -> [String] {
        try [".snap", ".snap.db"].flatMap { try Self.paths(in: snapshotDirectory, ending: $0) }
    }

    private static func paths(in folder: String, ending: String) throws -> [String] {
        (try LocalFiles.names(in: folder) ?? []).filter { $0.hasSuffix(ending) }.map { "\(folder)/\($0)" }
    }
}
