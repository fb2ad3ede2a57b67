import Build
import Controller
import Etcd
import EtcdStore
import Model
import Store
import Synchronization

/// Checks whether this controller can work, reports that to the others, and follows their reports.
final class ControllerWatch: Sendable {
    private struct State {
        /// All controllers, as they were last read; nil before the first answer.
        var controllers: [ControllerState]?
        var unreached: String?
        var space: RecordsSpace = RecordsSpace()
        var findings: [Finding] = []
    }

    /// The findings that every controller makes itself.
    static let codes: Set<FindingCode> = [.controllerMissing, .controllerUnfit, .recordsFull, .recordsNearlyFull]
    /// The age from which the records of a controller are too old to work with.
    private static let ageLimit: Duration = .seconds(10)

    let roster: ControllerRoster
    let election: LeaderElection
    private let basis: ControllerService.Basis
    private let state: Mutex<State> = Mutex(State())

    init(_ election: LeaderElection, _ basis: ControllerService.Basis) {
        (self.election, self.basis, roster) = (election, basis, ControllerRoster(election))
    }

    /// The findings about the controllers and the etcd with the records.
    var findings: [Finding] { state.withLock(\.findings) }

    /// Whether the etcd with the records stores nothing.
    var isFull: Bool { state.withLock(\.space.isFull) }

    /// Whether this controller takes part in the next election.
    var mayLead: Bool { state.withLock(\.controllers).map { LeaderChoice(among: $0).mayLead(own) } ?? false }

    /// Why the records of a store are too old; nil if they are not.
    static func lag(of store: RecordStore) -> String? {
        guard let standing = store.standing, standing.age.map({ $0 > ageLimit }) ?? true else { return nil }
        return standing.trouble ?? "etcd does not answer"
    }

    /// Runs until the task is cancelled; `stepDown` gets the reason when this controller should stop leading.
    func run(stepDown: @escaping @Sendable (String) -> Void) async {
        await withDiscardingTaskGroup { group in
            // Each check can wait for seconds, and must not delay the others.
            group.addTask { await self.follow(stepDown) }
            group.addTask { await Self.repeating { _ in await self.basis.directories.read(known: self.basis.known) } }
            group.addTask {
                let reach = HostReach(store: self.basis.store, engine: self.basis.engine)
                await Self.repeating { round in
                    // A follower that is cut off is no reserve, however well the leader works.
                    let isThorough = round.isMultiple(of: 12) || self.state.withLock(\.unreached) != nil
                    let problem = await reach.problem(isThorough: isThorough)
                    self.state.withLock { $0.unreached = problem }
                }
            }
            await Self.repeating { round in
                var space = state.withLock(\.space)
                await space.update(from: election.log, isMeasured: round.isMultiple(of: 6))
                state.withLock { $0.space = space }
            }
        }
    }

    private static func repeating(every pause: Duration = .seconds(5), _ body: (_ round: Int) async -> Void) async {
        var round = 0
        while !Task.isCancelled {
            await body(round)
            round += 1
            // The loop checks whether the task was cancelled.
            try? await Task.sleep(for: pause)
        }
    }

    private func follow(_ stepDown: (String) -> Void) async {
        var wasBest = ContinuousClock.now
        await Self.repeating(every: .seconds(2)) { _ in
            // Without an answer, the last known controllers count; a leader then loses its lease anyway.
            let controllers = (try? await exchange()) ?? state.withLock(\.controllers) ?? []
            let choice = LeaderChoice(among: controllers)
            state.withLock { state in
                let found = [state.space.finding].compactMap(\.self) + choice.findings(at: .now)
                state.findings = zip(found, found.map { [$0].continuing(state.findings, at: .now) }).flatMap {
                    $0.since == nil ? $1 : [$0]
                }
            }
            // A full etcd elects no leader, and only the leader sends the message about it.
            guard election.isLeading, !isFull, let better = choice.better(than: own) else { return wasBest = .now }
            guard .now - wasBest >= LeaderChoice.patience else { return }
            stepDown("\(own.message), and the controller \"\(better.name)\" can do better")
        }
    }

    /// Reads the states of all controllers, and stores what this one has to add.
    private func exchange() async throws(EtcdError) -> [ControllerState] {
        var controllers = try await roster.all()
        basis.directories.note(controllers, as: election.name)
        let former = state.withLock(\.controllers) ?? []
        var news: [ControllerState] = []
        for (index, stored) in controllers.enumerated() {
            let known = former.first { $0.name == stored.name }
            if stored.name == election.name, election.isRegistered, stored.role != .missing {
                controllers[index] = own
                (controllers[index].url, controllers[index].role) = (stored.url, stored.role)
                // The first report also removes the time since which the controller was missing.
                if controllers[index] != stored || known?.role != stored.role { news.append(controllers[index]) }
            } else if stored.role == .missing, stored.missingSince == nil {
                controllers[index].missingSince = known?.missingSince ?? .now.wholeSeconds
                news.append(controllers[index])
            }
        }
        state.withLock { [controllers] in $0.controllers = controllers }
        // What is not stored now is news again in the next round.
        for controller in news { try? await roster.store(controller) }
        return controllers
    }

    private var own: ControllerState {
        var own = ControllerState()
        (own.name, own.version, own.directories) = (election.name, Version.current, basis.directories.marks)
        if let lag = Self.lag(of: basis.store) {
            (own.obstacle, own.message) = (.recordsBehind, "it cannot follow the records (\(lag))")
        } else if basis.selfWatch.isDiskFull {
            (own.obstacle, own.message) = (.diskFull, "the disk of \(basis.data) is full")
        } else if let unreached = state.withLock(\.unreached) {
            (own.obstacle, own.message) = (.machinesUnreachable, unreached)
        }
        return own
    }
}
