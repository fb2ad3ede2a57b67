import Model

@testable import Plans

/// The controller around the real steps: its loops, its jobs, and what can go wrong with them.
///
/// It decides nothing. Each feature has a model that reads facts and performs effects, and adds its loop and its boards.
final class ControllerModel {
    /// How often something goes wrong in the controller, in percent.
    struct Mishaps {
        /// Of the effects and of the passes that change something: the controller is killed before the status is stored.
        var kills = 0
        /// Of the effects that succeed: the controller gets an error instead.
        var lostAnswers = 0
        /// Of the passes that change something: the store rejects the status.
        var lostWrites = 0
    }

    /// Ends everything that the controller does.
    struct Killed: Error {}

    let life: Life
    let world: World
    let store: RecordStore
    var mishaps = Mishaps()
    /// When the controller has started, or starts again.
    private(set) var startTime: Timestamp

    private(set) lazy var clusters = ClusterModel(self)
    private(set) lazy var members = MemberModel(self)
    private(set) lazy var connections = ConnectionModel(self)
    private(set) lazy var certificates = CertificateModel(self)
    private(set) lazy var oldClients = OldClientModel(self)
    private(set) lazy var users = UserModel(self)
    private(set) lazy var restores = RestoreModel(self)
    private(set) lazy var drills = DrillModel(self)
    private(set) lazy var budget = BudgetModel(self)
    private(set) lazy var autopilot = AutopilotModel(self)
    private(set) lazy var rollouts = RolloutModel(self)
    private(set) lazy var backups = BackupModel(self)
    private(set) lazy var inspections = InspectionModel(self)
    private(set) lazy var probes = QuietProbeModel(self)
    private(set) lazy var gateways = GatewayModel(self)
    private(set) lazy var migrations = MigrationModel(self)
    private(set) lazy var retirements = RetirementModel(self)
    private(set) lazy var quarantine = QuarantineModel(self)

    private var loops: [any AnyLoop] = []
    private var boards: [any AnyBoard] = []
    private var activities: [any Activity] = []
    private var losses: [() -> Void] = []

    init(_ world: World, _ store: RecordStore) {
        (life, self.world, self.store, startTime) = (world.life, world, store, world.life.now)
        start()
    }

    /// Creates the features that act without being asked; their loops get their turns in this order.
    private func start() {
        _ = migrations
        _ = clusters
        _ = rollouts
        _ = budget
        _ = backups
        _ = inspections
        _ = probes
        _ = gateways
        _ = quarantine
        _ = retirements
    }

    // MARK: What features add

    func addLoop<Record>(over table: Table<Record>, _ pass: @escaping (inout Record) throws -> Outcome) -> Loop<Record>
    {
        let loop = Loop(over: table, in: self, pass)
        loops.append(loop)
        return loop
    }

    func addBoard<Progress, Output>(waking loop: Loop<some SpecifiedResource>) -> Board<Progress, Output> {
        let board = Board<Progress, Output>(in: life) { [unowned loop] in loop.wake($0) }
        loop.table.watch { [unowned board] old, new in
            if let old, new == nil { board.forget(old.metadata.name) }
        }
        boards.append(board)
        return board
    }

    /// Adds something that acts only while the controller runs.
    func add(_ activity: some Activity) { activities.append(activity) }

    /// Adds the loss of something that is only in memory.
    func onKill(_ loss: @escaping () -> Void) { losses.append(loss) }

    // MARK: Time

    var isRunning: Bool { startTime <= life.now }

    var nextEvent: Timestamp? {
        guard isRunning else { return startTime }
        if world.hasNews { return life.now }
        var next: Timestamp?
        for loop in loops { next = earlier(next, loop.nextEvent) }
        for board in boards { next = earlier(next, board.nextEnd) }
        for activity in activities { next = earlier(next, activity.nextEvent) }
        return next
    }

    var gap: String? { activities.lazy.compactMap(\.gap).first }

    /// Ends the jobs whose time is over, or else makes the passes that are due; a fault may come between the two.
    func work() {
        for activity in activities where isRunning { activity.work() }
        guard isRunning else { return }
        var hasNews = false
        for board in boards where board.run() { hasNews = true }
        if world.hasNews {
            (world.hasNews, hasNews) = (false, true)
            clusters.loop.wakeAll()
        }
        guard !hasNews else { return }
        for loop in loops { loop.work() }
    }

    /// Makes the next passes when they are due, because something has happened in the world.
    func endRest() {
        for loop in loops { loop.endRest() }
    }

    // MARK: Mishaps

    /// Loses everything that is only in memory; the members continue.
    func kill(for seconds: Int? = nil) {
        life.count("the controller is killed", "FAULT the controller is killed")
        for board in boards { board.kill() }
        for loss in losses { loss() }
        for home in world.hosts[0].homes { home.forget() }
        startTime = life.now + .seconds(seconds ?? life.either(1, 1, 1, 20, 200))
        for loop in loops { loop.restart() }
    }

    func mayBeKilled() throws {
        if life.chance(mishaps.kills) { throw Killed() }
    }

    /// May lose the answer to a request that has succeeded.
    func answer() throws {
        guard life.chance(mishaps.lostAnswers) else { return }
        life.count("an answer is lost", "FAULT the answer is lost")
        throw ModelError("no answer in time")
    }

    // MARK: Stages

    /// Takes a record through a stage, like `StageWorker`, and returns the end of the pass if it is one.
    ///
    /// The controller may be killed after each effect, except for those of `isRoutine`, which mostly change nothing.
    func run<Decider: Stage>(
        _: Decider.Type, _ record: inout Decider.Record, _ pass: inout Decider.Pass,
        isRoutine: (Decider.Effect) -> Bool = { _ in false },
        facts read: (Decider.Record, Decider.Pass) throws -> Decider.Facts,
        perform: (Decider.Effect, Decider.Record, inout Decider.Facts) throws -> Void
    ) throws -> Outcome? {
        life.count(Self.occurrence(of: Decider.self))
        var driver = StageDriver<Decider>()
        while true {
            let turn = driver.next(&record, &pass)
            do {
                switch turn {
                case .read: driver.take(try read(record, pass))
                case .perform(let effect, var facts):
                    try perform(effect, record, &facts)
                    if !isRoutine(effect), life.chance(mishaps.kills / 4) { throw Killed() }
                    driver.take(facts)
                case .record(let events):
                    for event in events {
                        life.count("event \(event.reason)", "event \(event.reason): \(event.message)")
                    }
                case .end: break
                }
            } catch  where !(error is Killed) {
                driver.fail(with: error)
            }
            if case .end(let end) = turn { return try end.get() }
        }
    }

    /// What a life counts each time that a stage is taken.
    static func occurrence(of stage: any Stage.Type) -> String { "stage \(stage)" }
}
