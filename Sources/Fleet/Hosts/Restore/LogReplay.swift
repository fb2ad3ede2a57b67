import Glibc
import Model
import System
internal import Threads

/// Lets etcd apply the write-ahead log of a stopped member to a copy of its data.
///
/// The database of a member is older than its log, and only etcd knows how entries are applied. It runs on the copy
/// alone, as the only member, at an address that no client knows. The files of the member are only read.
struct LogReplay: Sendable {
    let identity: MemberIdentity
    /// The home of the member.
    let source: MemberDirectory
    let copy: String
    /// The etcd binary, of the version that wrote the data.
    let binary: EtcdBinary
    /// The URLs at which etcd listens.
    let addresses: MemberAddresses

    var database: String { Self.database(in: copy) }

    static func database(in copy: String) -> String { "\(copy)/member/snap/db" }

    /// The copied files of the write-ahead log, in order.
    var logFiles: [String] {
        let names = (try? LocalFiles.names(in: "\(copy)/member/wal")) ?? []  // An unreadable log counts as missing.
        return names.filter { $0.hasSuffix(".wal") }.map { "\(copy)/member/wal/\($0)" }
    }

    /// Copies the data of the member; an earlier copy is removed first.
    ///
    /// - Throws: `insufficientSpace`, `inUse`, `system`.
    func makeCopy() async throws {
        try await Self.remove(copy)
        try await BlockingTask.run {
            if let process = ProcessTable.process(using: source) {
                throw NodeError.inUse(directory: source.path, pid: process.pid)
            }
            let needed = try LocalFiles.treeSize("\(source.dataPath)/member") + FileSystemSpace.memberOverhead
            let available = try FileSystemSpace.at(LocalFiles.parent(copy)).available
            guard available >= needed else {
                throw NodeError.insufficientSpace(
                    directory: LocalFiles.parent(copy), available: available, needed: needed)
            }
            try LocalFiles.copyTree("\(source.dataPath)/member", to: "\(copy)/member")
        }
    }

    /// Runs etcd on the copy until it has applied the log, and stops it.
    ///
    /// `probe` returns the revision when etcd serves requests and has applied the log; nil before.
    ///
    /// - Throws: `replayFailed` if etcd ends by itself or does not serve in time.
    func run(until probe: @escaping @Sendable () async -> Int64?) async throws -> Int64 {
        let arguments = arguments
        return try await withThrowingTaskGroup(of: Event.self) { group in
            defer { group.cancelAll() }
            group.addTask {
                let result = try await BlockingTask.run {
                    try Spawn.run(binary.path, arguments, timeout: .seconds(900))
                }
                return .ended(result.status, result.output)
            }
            group.addTask {
                while true {
                    if let answer = await probe() { return .ready(answer) }
                    try await Task.sleep(for: .milliseconds(100))
                }
            }
            var answer: Int64?
            for try await event in group {
                switch event {
                case .ready(let given):
                    answer = given
                    for process in ProcessTable.processes(where: isOwn) { try ProcessHandle(process)?.signal(SIGTERM) }
                case .ended(let status, let output):
                    // etcd ends by the signal, after it has written everything to the database.
                    if let answer, status == .signal(SIGTERM) || status == .code(0) { return answer }
                    throw failure(status, output)
                }
            }
            throw CancellationError()
        }
    }

    private enum Event {
        case ready(Int64)
        case ended(ProcessExitStatus, String)
    }

    private var arguments: [String] {
        [
            "--name=\(identity.member)", "--data-dir=\(copy)", "--force-new-cluster=true",
            "--listen-client-urls=\(ListeningAddress.of(url: addresses.client))",
            "--advertise-client-urls=\(addresses.client)",
            "--listen-peer-urls=\(ListeningAddress.of(url: addresses.peer))",
            "--initial-advertise-peer-urls=\(addresses.peer)",
            "--initial-cluster=\(identity.member)=\(addresses.peer)", "--logger=zap", "--log-outputs=stderr",
        ]
    }

    private func isOwn(_ commandLine: [String]) -> Bool { commandLine.contains("--data-dir=\(copy)") }

    private func failure(_ status: ProcessExitStatus, _ output: String) -> NodeError {
        let (reason, evidence) = ExitClassifier.classify(status, log: output.split(separator: "\n"))
        return .replayFailed(member: identity.description, reason: reason, evidence: evidence)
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
