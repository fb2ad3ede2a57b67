import Model

@testable import Plans

/// The work of one job of a migration.
struct MigrationJob {
    /// Does a part; nil while more is to be done.
    let proceed: () throws -> MigrationResult?
    /// Is called once when the job ends, unless the controller is killed.
    var end: () -> Void = {}
}

/// The jobs of one migration and what they report: all that a killed controller loses.
///
/// Unlike those of ``Jobs``, they work in parts, and a cancelled one may do another part before it stops.
final class MigrationJobs {
    private final class Entry {
        let id: MigrationJobID
        let job: MigrationJob
        /// Nil for a lasting job that has begun, which follows every step of the world.
        var due: Timestamp?
        var state = MigrationJobState.underway
        var isCancelled = false

        init(_ id: MigrationJobID, _ job: MigrationJob) { (self.id, self.job) = (id, job) }
    }

    private static let lasting: [MigrationJobID.Kind] = [
        .record, .follow, .keepLeases, .keepSourceLeases, .verify, .lateWrites, .bridgeLeases, .survey, .awaitQuiet,
    ]

    let owner: ObjectMeta
    var progress: MigrationProgress?
    var leases: LeaseReport?
    var claims: [Int64: Timestamp] = [:]
    var survey = SourceSurvey()
    var oldSource: OldSourceState?
    /// The verifications that have done their bulk.
    var verified: Set<MigrationJobID> = []
    private let life: Life
    private let hasFaults: () -> Bool
    private var entries: [Entry] = []

    init(of owner: ObjectMeta, in life: Life, hasFaults: @escaping () -> Bool) {
        (self.owner, self.life, self.hasFaults) = (owner, life, hasFaults)
    }

    var states: [MigrationJobID: MigrationJobState] {
        Dictionary(uniqueKeysWithValues: entries.map { ($0.id, $0.state) })
    }
    var nextEvent: Timestamp? { entries.reduce(nil) { earlier($0, $1.due) } }

    func runs(_ kind: MigrationJobID.Kind) -> Bool { entries.contains { $0.id.kind == kind && $0.state.isUnderway } }

    func start(_ id: MigrationJobID, _ job: MigrationJob) {
        forget(id)
        guard !entries.contains(where: { $0.id == id }) else { return }
        life.count("job \(id.kind)", "\(owner.name): the job \"\(id.name)\" starts")
        let entry = Entry(id, job)
        entry.due = nextTurn()
        entries.append(entry)
    }

    /// Discards a result, or cancels a job; all of them without an argument.
    func forget(_ id: MigrationJobID? = nil) {
        entries.removeAll { $0.id == id ?? $0.id && !$0.state.isUnderway }
        for entry in entries where entry.id == id ?? entry.id {
            entry.isCancelled = true
            entry.due = entry.due ?? nextTurn()
        }
    }

    /// Loses all jobs and reports; a request that was sent may still take effect.
    func kill() {
        for entry in entries where entry.state.isUnderway && life.chance(50) { _ = try? entry.job.proceed() }
        entries = []
        progress = nil
        verified = []
        survey = SourceSurvey()
        oldSource = nil
        (leases, claims) = (nil, [:])
    }

    /// Lets the jobs work, and returns whether one has ended.
    func run() -> Bool {
        var hasEnded = false
        for entry in entries where entry.state.isUnderway {
            // A report is never older than a step.
            let reports = progress != nil && [.record, .follow].contains(entry.id.kind)
            let isDue = entry.due.map { $0 <= life.now } ?? true
            guard isDue || reports else { continue }
            entry.state = proceed(entry)
            guard entry.state.isUnderway else {
                entry.due = nil
                entry.job.end()
                hasEnded = true
                continue
            }
            entry.due = Self.lasting.contains(entry.id.kind) && !entry.isCancelled ? nil : nextTurn()
        }
        return hasEnded
    }

    private func nextTurn() -> Timestamp {
        life.now + .milliseconds(hasFaults() ? life.either(50, 200, 200, 900) : 200)
    }

    private func proceed(_ entry: Entry) -> MigrationJobState {
        guard !entry.isCancelled || hasFaults() && life.chance(50) else { return .none }
        do {
            return try entry.job.proceed().map { .done($0) } ?? .underway
        } catch {
            guard !entry.isCancelled else { return .none }
            life.note("\(owner.name): the job \"\(entry.id.name)\" fails: \(error)")
            return .failed(error as? MigrationFailure ?? MigrationFailure("MigrationDelayed", "\(error)", .again))
        }
    }
}
