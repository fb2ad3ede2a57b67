import Diagnosis
import Etcd
import Model
import NodeReading
import System
import Threads

/// Runs the real etcd of this node, with its real flags, on a directory in which it serves no client.
struct EtcdTrial {
    let starter: MemberStarter
    let data: HeldData

    /// Shows that a new member would start here: its program, ports, certificates and rights.
    func tryEmpty(patience: Duration) async throws {
        try starter.note("trying etcd on throwaway data; it serves no client meanwhile")
        try await BlockingTask.run { [data] in try TailReplay.prepareEmpty(data.directory.draft) }
        do {
            try await run(until: "etcd has started on throwaway data", patience: patience) {}
        } catch let failure as NodeFailure where failure.kind == .failure {
            throw NodeFailure(
                "etcd does not start on throwaway data either, so new data would not help; run `lodestone check` for the cause"
            )
        }
    }

    /// Lets etcd apply the tail of a log to the database in the draft.
    func apply(_ tail: LogTail) async throws {
        try starter.note("etcd applies the end of the write-ahead log to a copy, and serves no client meanwhile")
        try await BlockingTask.run { [data] in try TailReplay.prepare(data.directory.draft, with: tail) }
        try await run(until: "etcd has applied its log", patience: .seconds(240)) {
            try Files<FileError>.move("\(data.member)/snap/db", to: "\(data.directory.draft)/snap/db")
        }
    }

    /// The former data is back in its place afterwards, also after a failure.
    private func run(until goal: String, patience: Duration, then keep: () throws -> Void) async throws {
        try await BlockingTask.run { [data] in try data.install(isCopy: true) }
        var failure: (any Error)?
        do {
            try await starter.start()
            try await starter.wait(for: goal, patience: patience) { TailReplay.isFinished(in: data.member) }
        } catch {
            failure = error
        }
        try await starter.stop()
        if failure == nil { try keep() }
        try data.putBack()
        if let failure { throw failure }
    }
}
