internal import Archive
internal import Etcd
import Model
import System
internal import Threads

/// A copy of the database of a stopped member, to which etcd adds the tail of the member's write-ahead log.
///
/// The files of the member are only read.
struct SurvivorCopy: Sendable {
    let identity: MemberIdentity
    /// The data directory of the copy.
    let path: String

    private var member: String { "\(path)/member" }
    var database: String { "\(member)/snap/db" }

    /// Copies the database of the member; an earlier copy is removed first.
    ///
    /// - Throws: `insufficientSpace`, `inUse`, `system`.
    func make(of source: MemberDirectory) async throws {
        try await Self.remove(path)
        try await BlockingTask.run {
            if let process = ProcessTable.process(using: source) {
                throw NodeError.inUse(directory: source.path, pid: process.pid)
            }
            let original: String = RaftSnapshot.database(in: source.snapshotsPath)
            let needed: Int = try LocalFiles.treeSize(original) + FileSystemSpace.memberOverhead
            let available: Int = try FileSystemSpace.at(LocalFiles.parent(path)).available
            guard available >= needed else {
                throw NodeError.insufficientSpace(
                    directory: LocalFiles.parent(path), available: available, needed: needed)
            }
            try LocalFiles.makeDirectory(LocalFiles.parent(database))
            try LocalFiles.copyFile(original, to: database)
        }
    }

    /// Reads the requests of a log that the copy does not have.
    ///
    /// - Throws: `ArchiveError` if the database cannot be read.
    func tail(of logFiles: [String]) async throws -> LogTail {
        try await access { LogTail(files: logFiles, after: try DatabaseFile(path: database).storedMembers().index) }
    }

    /// Runs etcd on the copy until it has applied a tail; etcd serves no client at its addresses.
    ///
    /// - Throws: `replayFailed` if etcd ends by itself; `ArchiveError`.
    func apply(_ tail: LogTail, with binary: EtcdBinary, at addresses: MemberAddresses) async throws {
        try await access { try TailReplay.prepare(member, with: tail) }
        let arguments: [String] = [
            "--name=\(identity.member)", "--data-dir=\(path)", "--quota-backend-bytes=-1",
            "--listen-client-urls=\(ListeningAddress.of(url: addresses.client))",
            "--advertise-client-urls=\(addresses.client)",
            "--listen-peer-urls=\(ListeningAddress.of(url: addresses.peer))",
            "--initial-advertise-peer-urls=\(addresses.peer)",
            "--initial-cluster=\(identity.member)=\(addresses.peer)", "--logger=zap", "--log-outputs=stderr",
        ]
        try await withThrowingTaskGroup(of: Void.self) { group in
            // The cancellation kills etcd, and the group waits for its end.
            defer { group.cancelAll() }
            group.addTask {
                let (status, output): (ProcessExitStatus, String) = try await BlockingTask.run {
                    try Spawn.run(binary.path, arguments, timeout: .seconds(900))
                }
                let (reason, evidence) = ExitClassifier.classify(status, log: output.split(separator: "\n"))
                throw NodeError.replayFailed(member: identity.description, reason: reason, evidence: evidence)
            }
            group.addTask {
                while try await !BlockingTask.run({ TailReplay.isFinished(in: member) }) {
                    try await Task.sleep(for: .milliseconds(50))
                }
            }
            try await group.next()
        }
    }

    private func access<Found: Sendable>(_ body: @escaping @Sendable () throws -> Found) async throws -> Found {
        do {
            return try await BlockingTask.run { try body() }
        } catch let error as DatabaseError {
            throw error.converted(for: "the database of \(identity.member)")
        }
    }

    /// Removes a copy or a directory of copies, and ends the processes that a killed controller has left running there.
    static func remove(_ directory: String) async throws {
        try await BlockingTask.run {
            try ProcessTable.end(using: directory) {
                $0 == "--data-dir=\(directory)" || $0.hasPrefix("--data-dir=\(directory)/")
            }
            try LocalFiles.removeTree(directory)
        }
    }
}

extension SurvivorCopy {
    func lastWrites(upTo revision: Int64) async throws -> [WritePrint] {
        try await BlockingTask.run { [database] in
            try WritePrint.last(in: try DatabaseFile(path: database), upTo: revision)
        }
    }

    /// Nil if a compaction hides the answer.
    func hasWrites(_ prints: [WritePrint]) async throws -> Bool? {
        let missing: UnsharedWrites = try await BlockingTask.run { [database] in
            try HistoryComparison.writes(of: prints, missingIn: try DatabaseFile(path: database))
        }
        return missing.count > 0 ? false : missing.isNone ? true : nil
    }
}
