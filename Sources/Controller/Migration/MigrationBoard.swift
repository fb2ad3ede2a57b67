import ControllerRuntime
import Model
import Plans
import Replication
import Store
import Synchronization

/// The last reported progress of every migration, in memory, for jobs that wait for it.
///
/// It also passes on observed freezes: a delayed request can raise the alarm after it was lifted, so every observation
/// that sees one wakes its migration, which confirms, records and lifts it.
final class MigrationBoard: Sendable {
    private let wakeups: Wakeups
    private let allProgress = Mutex<[String: Report]>([:])
    private let clusters = Mutex<[RecordID: Set<RecordID>]>([:])
    private let freezes = Mutex<Freezes>(Freezes())
    private let allClaims: Mutex<[RecordID: LeaseClaims]> = Mutex([:])
    private let allShared: Mutex<[String: Shared]> = Mutex([:])

    /// What the jobs of one migration share; the keys name the filling or the attempt to which a value belongs.
    private struct Shared {
        let leases: LeaseSynchronizer = LeaseSynchronizer()
        var replications: [Int64: UserReplication] = [:]
        var users: (seeding: Int64, state: MigrationUsers)?
        var verified: [[Int64]: Verified] = [:]
        var leaseReport: LeaseReport?
        var survey: SourceSurvey = SourceSurvey()
        var oldSource: OldSourceState?
        /// The jobs that were started, by their names on the board of jobs.
        var jobs: [String: MigrationJobID] = [:]
    }

    private struct Report {
        var progress: MigrationProgress
        /// Since when the replication has been waiting.
        var waitingSince: ContinuousClock.Instant?
        var catchUp: CatchUpWindow
    }

    private struct Freezes {
        /// The migrations, by the tags of their freezes.
        var owners: [MemberID: RecordID] = [:]
        /// The tags of the freezes that were observed.
        var seen: Set<MemberID> = []
    }

    init(wakeups: Wakeups) { self.wakeups = wakeups }

    /// Notes the clusters and the freeze tag of a migration.
    func note(_ migration: EtcdMigration) {
        clusters.withLock { clusters in
            for end in Self.ends(of: migration) { clusters[end, default: []].insert(RecordID(of: migration)) }
        }
        freezes.withLock { $0.owners[migration.freezeTag] = RecordID(of: migration) }
    }

    private static func ends(of migration: EtcdMigration) -> [RecordID] {
        [migration.spec.sourceRef, migration.spec.destinationRef].map {
            RecordID(EtcdCluster.kind, namespace: migration.metadata.namespace, name: $0.name)
        }
    }

    /// Notes that a cluster is frozen under a tag; returns the migration that made the freeze, if it is known.
    func noteFreeze(_ tag: MemberID) -> RecordID? {
        freezes.withLock { freezes in
            guard let owner = freezes.owners[tag] else { return nil }
            freezes.seen.insert(tag)
            return owner
        }
    }

    /// Whether a freeze with this tag was observed and not yet removed by `forgetFreeze`.
    func seesFreeze(_ tag: MemberID) -> Bool { freezes.withLock { $0.seen.contains(tag) } }

    /// Removes an observed freeze; the next observation adds it again if it is still active.
    func forgetFreeze(_ tag: MemberID) {
        freezes.withLock { _ = $0.seen.remove(tag) }
    }

    /// The migrations from and to a cluster.
    func migrations(of cluster: RecordID) -> [RecordID] { clusters.withLock { Array($0[cluster] ?? []) } }

    /// Removes a deleted migration.
    func forget(_ migration: EtcdMigration) {
        let tag: MemberID = migration.freezeTag
        allShared.withLock { $0[migration.metadata.uid] = nil }
        allClaims.withLock { $0[RecordID(of: migration)] = nil }
        freezes.withLock { freezes in
            freezes.owners[tag] = nil
            freezes.seen.remove(tag)
        }
        clusters.withLock { clusters in
            for end in Self.ends(of: migration) {
                clusters[end]?.remove(RecordID(of: migration))
                if clusters[end]?.isEmpty ?? false { clusters[end] = nil }
            }
        }
    }

    private func shared<Result: Sendable>(_ migration: EtcdMigration, _ body: (inout Shared) -> Result) -> Result {
        allShared.withLock { body(&$0[migration.metadata.uid, default: Shared()]) }
    }

    /// The way to the leases of a migration's replication.
    func leases(of migration: EtcdMigration) -> LeaseSynchronizer { shared(migration) { $0.leases } }

    /// The claims that the migration of this name shares with its way back.
    func claims(of name: String, in namespace: String) -> LeaseClaims {
        let id: RecordID = RecordID(EtcdMigration.kind, namespace: namespace, name: name)
        return allClaims.withLock { all in
            let claims: LeaseClaims = all[id] ?? LeaseClaims()
            all[id] = claims
            return claims
        }
    }

    /// Stores the figures of the leases after the move; nil when their job has ended.
    func note(leases report: LeaseReport?, of migration: EtcdMigration) {
        shared(migration) { $0.leaseReport = report }
    }

    func leaseReport(of migration: EtcdMigration) -> LeaseReport? { shared(migration) { $0.leaseReport } }

    /// The leases that the controller may be renewing at a cluster, because a move has brought them there.
    func carriedLeases(at cluster: String) -> Set<Int64> {
        allShared.withLock { all in
            all.values.compactMap(\.leaseReport).filter { $0.serving == cluster }
                .reduce(into: []) { $0.formUnion($1.carriedIDs) }
        }
    }

    /// Reads or changes what was seen of the source.
    @discardableResult
    func survey(_ migration: EtcdMigration, _ change: (inout SourceSurvey) -> Void = { _ in }) -> SourceSurvey {
        shared(migration) {
            change(&$0.survey)
            return $0.survey
        }
    }

    /// Stores what a way back has seen of the old source; nil when its job has ended.
    func note(oldSource state: OldSourceState?, of migration: EtcdMigration) {
        shared(migration) { $0.oldSource = state }
    }

    func oldSource(of migration: EtcdMigration) -> OldSourceState? { shared(migration) { $0.oldSource } }

    /// Notes a job before it starts, because the board of jobs knows only names.
    func note(_ job: MigrationJobID, of migration: EtcdMigration) { shared(migration) { $0.jobs[job.name] = job } }

    /// The jobs of these names; the others have ended, and are forgotten.
    func jobs(named names: [String], of migration: EtcdMigration) -> [MigrationJobID] {
        shared(migration) { shared in
            shared.jobs = shared.jobs.filter { names.contains($0.key) }
            return Array(shared.jobs.values)
        }
    }

    /// Stores the verification of the present attempt to cut over; nil when it has ended.
    func note(_ verified: Verified?, of migration: EtcdMigration) {
        shared(migration) { $0.verified[[migration.status.seeding, migration.status.cutoverFailures]] = verified }
        if verified != nil { wakeups.wake(migration) }
    }

    /// The verification of the present attempt to cut over; nil until its bulk is done.
    func verified(_ migration: EtcdMigration) -> Verified? {
        shared(migration) { $0.verified[[migration.status.seeding, migration.status.cutoverFailures]] }
    }

    /// Stores the replication of users to the present filling; nil when it has ended.
    func note(_ replication: UserReplication?, of migration: EtcdMigration) {
        shared(migration) { $0.replications[migration.status.seeding] = replication }
    }

    /// The replication of users to the present filling; nil while none runs.
    func userReplication(of migration: EtcdMigration) -> UserReplication? {
        shared(migration) { $0.replications[migration.status.seeding] }
    }

    /// Why the users of the destination stay different; nil if they do not, or if the spec accepts that.
    func userProblem(of migration: EtcdMigration) -> String? {
        guard let replication = userReplication(of: migration) else { return nil }
        if let failure = replication.lastingFailure { return "users and roles are not copied: \(failure)" }
        guard !migration.spec.verification.accept.contains("Users") else { return nil }
        return replication.finding?.differences.first.map { difference in
            let cause: String =
                difference == .authentication(source: true, destination: false)
                ? "To copy this, \(migration.loginRemedy)" : "The controller cannot copy this"
            return "\(difference) \(cause); to continue without it, \(migration.acceptance(of: ["Users"]))"
        }
    }

    /// Stores when the users of the present filling were last equal to those of the source.
    func note(_ users: MigrationUsers, of migration: EtcdMigration) {
        shared(migration) { $0.users = (migration.status.seeding, users) }
    }

    /// When the users of the present filling were last equal to those of the source; nil if that was not reported.
    func users(of migration: EtcdMigration) -> MigrationUsers? {
        shared(migration) { $0.users?.seeding == migration.status.seeding ? $0.users?.state : nil }
    }

    /// Stores the progress, and wakes the migration when its recording or replication has begun.
    func note(_ progress: MigrationProgress, of migration: EtcdMigration) {
        let uid: String = migration.metadata.uid
        let hasBegun: Bool = allProgress.withLock { all in
            let hadBegun: Bool = all[uid]?.progress.hasBegun ?? false
            let since = progress.failure == nil ? nil : all[uid]?.waitingSince ?? .now
            all[uid] = Report(progress: progress, waitingSince: since, catchUp: all[uid]?.catchUp ?? CatchUpWindow())
            return progress.hasBegun && !hadBegun
        }
        if hasBegun { wakeups.wake(migration) }
    }

    /// The progress of a migration; nil while its replication is not running.
    func progress(of uid: String) -> MigrationProgress? {
        guard var report = allProgress.withLock({ $0[uid] }) else { return nil }
        if let since = report.waitingSince, ContinuousClock.now - since > .seconds(5) {
            report.progress.lastingFailure = report.progress.failure
        }
        return report.progress
    }

    /// Adds the present progress to the window of a migration, and returns the window.
    func sampleCatchUp(of migration: EtcdMigration, at now: Timestamp) -> CatchUpWindow {
        allProgress.withLock { all in
            guard var report = all[migration.metadata.uid] else { return CatchUpWindow() }
            report.catchUp.note(report.progress, of: migration, at: now)
            all[migration.metadata.uid] = report
            return report.catchUp
        }
    }

    /// Removes the progress of a replication that has ended.
    func forget(_ uid: String) {
        allProgress.withLock { _ = $0.removeValue(forKey: uid) }
    }
}
