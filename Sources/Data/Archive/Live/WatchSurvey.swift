import System
import Etcd
import Model

/// Finds out whether a watch from the past would hold a member for too long.
///
/// That time follows the keys and bytes of the missing revisions, which no call of etcd shows. So short watches go back
/// in growing steps, and each step is taken only if the revisions so far allow it.
struct WatchSurvey: Sendable {
    /// How many revisions the first step goes back; a watch that is at most twice as far behind needs no survey.
    private static let firstStep: Int64 = 16
    private static let growth: Int64 = 8
    private static let patience: Duration = .seconds(10)

    let member: EtcdClient
    let care: MemberCare
    /// The newest revision of the member.
    let head: Int64

    /// The size of the missing revisions if a watch may read them; nil if it may not.
    func sample(ofLast missing: Int64) async -> RevisionWeight? {
        var sample: RevisionWeight = RevisionWeight()
        guard await care.allows(.watch(revisionsBehind: missing)) else { return nil }
        var step: Int64 = Self.firstStep
        guard missing > step * 2, await !isWholeHistorySmall() else { return sample }
        while missing > step * 2 {
            guard await care.allows(.watch(revisionsBehind: step, like: sample)) else { return nil }
            do {
                guard let batch = try await firstAnswer(after: head - step) else { return nil }
                sample = sample.adding(batch, after: head - step)
            } catch {
                // The member refuses the longer watch for the same reason, such as a compaction.
                return sample
            }
            member.noteHold?(CostlyCall.watch(revisionsBehind: step, like: sample).longestHold)
            step *= Self.growth
        }
        return await care.allows(.watch(revisionsBehind: missing, like: sample)) ? sample : nil
    }

    private func isWholeHistorySmall() async -> Bool {
        guard let bytes = try? await member.status().databaseSize else { return false }
        return await care.allows(.watch(revisionsBehind: CostlyCall.mostKeys(inBytes: Int64(clamping: bytes))))
    }

    /// The first changes after a revision; nil if the member does not send them in time.
    private func firstAnswer(after revision: Int64) async throws -> WatchBatch? {
        try await withTimeLimit(Self.patience) { () -> WatchBatch in
            try await member.withWatchStream { stream in
                let watch: Watch = stream.watch(.all, from: revision + 1)
                while true {
                    let batch: WatchBatch = try await watch.next()
                    if batch.eventCount > 0 { return batch }
                }
            }
        }
    }
}

extension RevisionWeight {
    func adding(_ batch: WatchBatch, after revision: Int64) -> RevisionWeight {
        adding(revisions: batch.revision - revision, changes: batch.eventCount, bytes: batch.byteCount)
    }
}
