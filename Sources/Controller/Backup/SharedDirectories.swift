public import Archive
import ControllerRuntime
public import Model
import Hosts
import Store
import Synchronization
import Threads

/// Knows which directories with backups all controllers have.
///
/// A path proves nothing: each machine can have a directory of its own there. So the leader puts a mark into each
/// directory, and every controller reports the mark that it finds.
public final class SharedDirectories: Sendable {
    private struct State {
        /// When each path was last asked about.
        var wanted: [String: ContinuousClock.Instant] = [:]
        /// The clusters that have asked, with their answers.
        var answers: [RecordID: (path: String, lacking: [String])] = [:]
        var own: [String: String] = [:]
        var others: [ControllerState] = []
        var term: (start: Timestamp, wakeups: Wakeups)?
    }

    /// How long a directory is still read after the last question about it.
    private static let memory: Duration = .seconds(86_400)

    private let state: Mutex<State> = Mutex(State())

    /// Creates the board of a controller that knows no others.
    public init() {}

    /// Notes that this controller leads now, after another one may have made backups.
    func beginTerm(waking wakeups: Wakeups) {
        state.withLock { $0.term = (.now.wholeSeconds, wakeups) }
    }

    /// The marks that this controller finds, by path.
    public var marks: [String: String] { state.withLock(\.own) }

    /// Takes the states of all controllers, and wakes the clusters for which they are news.
    public func note(_ controllers: [ControllerState], as name: String) {
        let (changed, wakeups) = state.withLock { state in
            state.others = controllers.filter { $0.name != name }
            // After a restart, the former marks count until they are read again.
            if state.wanted.isEmpty {
                state.own = controllers.first { $0.name == name }?.directories ?? [:]
                state.wanted = state.own.mapValues { _ in .now }
            }
            for leader in state.others where leader.role == .leader {
                for path in leader.directories.keys { state.wanted[path] = .now }
            }
            let changed = state.answers.filter { $1.lacking != Self.lacking($1.path, state.own[$1.path], state.others) }
            for cluster in changed.keys { state.answers[cluster] = nil }
            return (changed.keys, state.term?.wakeups)
        }
        for cluster in changed { wakeups?.wake(cluster) }
    }

    /// Reads the marks of all directories in use; the leader creates missing ones, but not below a missing mount.
    public func read(known: KnownDirectories? = nil) async {
        let (paths, leads) = state.withLock { state in
            state.wanted = state.wanted.filter { .now - $0.value < Self.memory }
            return (Array(state.wanted.keys), state.term != nil)
        }
        guard !paths.isEmpty else { return }
        // A network file system can block.
        let marks = try? await BlockingTask.run {
            paths.reduce(into: [String: String]()) { marks, path in
                let mark = DirectoryMark(in: path)
                if leads, known?.hasVanished(path) != true { mark.create() }
                marks[path] = mark.text
            }
        }
        state.withLock { $0.own = marks ?? $0.own }
    }

    /// The controllers that are not known to have a storage; the cluster is woken when the answer changes.
    func controllers(without storage: BackupStorageSpec?, of cluster: EtcdCluster) -> [String] {
        guard let storage, storage.type == .directory, let path = storage.path else { return [] }
        return state.withLock { state in
            guard state.term != nil else { return [] }
            let lacking = Self.lacking(path, state.own[path], state.others)
            state.wanted[path] = .now
            state.answers[RecordID(of: cluster)] = (path, lacking)
            return lacking
        }
    }

    /// Whether a backup is in a directory, and was last seen there before this controller began to lead.
    func isUnseen(_ backup: EtcdBackup) -> Bool {
        guard backup.status.storage?.type == .directory, let start = state.withLock({ $0.term?.start }) else {
            return false
        }
        return (backup.status.checkedTime ?? backup.status.completionTime).map { $0 < start } ?? false
    }

    /// The names of the controllers that do not report this controller's mark of a directory.
    static func lacking(_ path: String, _ mark: String?, _ others: [ControllerState]) -> [String] {
        others.filter { other in
            // A missing controller cannot look.
            guard let found = other.directories[path] else { return other.role != .missing }
            return found.isEmpty || found != mark
        }.map(\.name)
    }
}
