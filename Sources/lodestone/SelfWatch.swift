import ControllerRuntime
import Glibc
import Hosts
import Inspectors
import Model
import Store
import Synchronization
import System
import Threads

/// Measures the disk, the open files and the store of this controller.
///
/// Its findings are only in memory, so the report and the notifiers have them while nothing can be stored.
final class SelfWatch: Component {
    private struct State {
        var judge: ControllerJudge
        /// The start of the trial of the store that has not ended.
        var trialStart: ContinuousClock.Instant?
        var findings: [Finding] = []
    }

    private static let pause: Duration = .seconds(5)
    /// Each trial waits for the disk, so a store that works is tried less often.
    private static let trialPause: Duration = .seconds(20)
    private static let trialTimeout: Duration = .seconds(30)

    let name: String = "watch of the controller"
    private let directory: String
    /// Nil for one of several controllers, whose records are in etcd.
    private let ownStore: RecordStore?
    private let state: Mutex<State>

    /// Creates the watch; `name` is that of one of several controllers.
    init(directory: String, store: RecordStore, name: String?) {
        self.directory = directory
        ownStore = name == nil ? store : nil
        state = Mutex(State(judge: ControllerJudge(directory: directory, processID: getpid(), name: name)))
    }

    var isDiskFull: Bool { state.withLock(\.judge.isDiskFull) }

    var findings: [Finding] {
        state.withLock { state in
            var judge: ControllerJudge = state.judge
            if let start = state.trialStart, ContinuousClock.now - start > Self.trialTimeout {
                judge.writeFailure = "the disk does not respond"
            }
            state.findings = judge.findings.continuing(state.findings, at: .now)
            return state.findings
        }
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            if let ownStore { group.addTask { await self.follow(ownStore) } }
            repeat {
                let space: FileSystemSpace? = try? await BlockingTask.run { [directory] in
                    try FileSystemSpace.at(directory)
                }
                let files: (open: Int, limit: Int)? = Self.files()
                state.withLock { state in
                    state.judge.disk = space.map { (available: $0.available, total: $0.total) }
                    state.judge.files = files
                }
            } while (try? await Task.sleep(for: Self.pause)) != nil
        }
    }

    private func follow(_ store: RecordStore) async {
        var hasFailed: Bool = false
        while (try? await Task.sleep(for: hasFailed ? Self.pause : Self.trialPause)) != nil {
            state.withLock { $0.trialStart = .now }
            let writeFailure: String? = await Self.failure { try await TrialWrite.make(in: store) }
            let readFailure: String? = await Self.failure { _ = try await store.figures() }
            state.withLock { state in
                state.trialStart = nil
                state.judge.writeFailure = writeFailure
                state.judge.readFailure = readFailure
            }
            hasFailed = writeFailure != nil || readFailure != nil
        }
    }

    private static func failure(of trial: () async throws -> Void) async -> String? {
        do {
            try await trial()
            return nil
        } catch {
            return "\(error)"
        }
    }

    private static func files() -> (open: Int, limit: Int)? {
        var limits: rlimit = rlimit()
        guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limits) == 0 else { return nil }
        let limit: Int = Int(clamping: limits.rlim_cur)
        if let entries = try? File.entries(of: "/proc/self/fd") { return (entries.count - 1, limit) }
        // The listing needs a descriptor too.
        let descriptor: Int32 = open("/", O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return errno == EMFILE ? (limit, limit) : nil }
        close(descriptor)
        return nil
    }
}
