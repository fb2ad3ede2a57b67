import Archive
import Model
import Plans
import Store
import Synchronization

/// How far the change logs that are being recorded have come, for readers and copies that wait for no pass.
final class LiveLogs: Sendable {
    /// What one job has copied without a gap; nil before its first segments.
    final class Follower: Sendable {
        let copied: Mutex<LogCopyOrder?> = Mutex(nil)
    }

    /// One recording.
    final class Log: Sendable {
        private struct State {
            var progress: ChangeLogPlan.Progress?
            /// By the name of the copy.
            var followers: [String: Follower] = [:]
            /// The revision after which a segment needs a pass.
            var awaited: Int64?
        }

        let cluster: RecordID
        let unstored: UnstoredChanges = UnstoredChanges()
        private let place: BackupStorageSpec
        private let incarnation: String
        private let state: Mutex<State> = Mutex(State())

        init(of cluster: RecordID, _ incarnation: String, in place: BackupStorageSpec) {
            (self.cluster, self.place, self.incarnation) = (cluster, place, incarnation)
        }

        var progress: ChangeLogPlan.Progress? { state.withLock { $0.progress } }

        /// What the followers have copied, by the name of the copy.
        var copied: [String: LogCopyOrder] {
            state.withLock { $0.followers }.compactMapValues { follower in follower.copied.withLock { $0 } }
        }

        var quiet: QuietLog? {
            var quiet: QuietLog? = progress.map { QuietLog($0, in: place, of: incarnation) }
            quiet?.copies = copied
            return quiet
        }

        func isSource(of route: CopyRoute) -> Bool {
            route.incarnation == incarnation && route.source.isSamePlace(as: place)
        }

        /// Takes the progress of the recorder, and returns whether it needs a pass.
        func note(_ progress: ChangeLogPlan.Progress) -> Bool {
            state.withLock { state in
                let isAwaited: Bool = progress.segmentEnds.last ?? 0 > state.awaited ?? .max
                if isAwaited { state.awaited = nil }
                return progress.isNews(after: exchange(&state.progress, with: progress)) || isAwaited
            }
        }

        /// Asks for one pass when a segment follows a revision; nil asks for none.
        func expectSegment(after revision: Int64?) { state.withLock { $0.awaited = revision } }

        /// Replaces the follower of a copy; what the former one reports later is ignored.
        func setFollower(_ follower: Follower?, of copy: String) { state.withLock { $0.followers[copy] = follower } }
    }

    /// By the uid of the cluster.
    private let logs: Mutex<[String: Log]> = Mutex([:])

    var all: [Log] { logs.withLock { Array($0.values) } }

    subscript(uid: String) -> Log? {
        get { logs.withLock { $0[uid] } }
        set { logs.withLock { $0[uid] = newValue } }
    }
}
