import Model

@testable import Plans

/// The two clusters after a cut-over, and the work of both migrations' jobs on them.
final class WayBackClusters {
    /// A cluster whose history may leave that of the other.
    final class Cluster {
        var record: EtcdCluster?
        /// One number for each revision.
        var history = [0]
        var isUp = true
        /// The migrations whose alarms are active.
        var alarms: Set<String> = []
        /// When an alarm last rejected the write of a client.
        var lastRejection: Timestamp?

        var revision: Int64 { Int64(history.count) }

        init(_ name: String) {
            record = EtcdCluster()
            record?.metadata = ObjectMeta(name: name)
            record?.metadata.uid = "\(name)-uid"
            record?.spec.provider = .imported
            record?.status.clusterID = name
        }
    }

    let life: Life
    let (old, new) = (Cluster("old"), Cluster("new"))
    /// The stored migrations by name.
    var records: [String: EtcdMigration] = [:]
    /// When the leases of the old source were last renewed.
    var renewal: Timestamp
    var hasFaults = true
    private var writes = 0

    init(in life: Life) { (self.life, renewal) = (life, life.now) }

    /// The last revision that both clusters have.
    var common: Int64 { Int64(zip(old.history, new.history).prefix { $0 == $1 }.count) }

    func ends(of migration: EtcdMigration) -> (from: Cluster, to: Cluster) {
        migration.spec.reverses == nil ? (old, new) : (new, old)
    }

    /// Sends the write of a client.
    func write(to cluster: Cluster) {
        guard cluster.isUp else { return }
        guard cluster.alarms.isEmpty else { return cluster.lastRejection = life.now }
        writes += 1
        cluster.history.append(writes)
    }

    /// The work of a job; `jobs` gets its progress.
    func work(_ kind: MigrationJobID.Kind, _ migration: EtcdMigration, _ jobs: MigrationJobModel)
        -> MigrationJobModel.Work
    {
        let (from, to) = ends(of: migration)
        var frozen: Int64?
        return { [unowned self, unowned jobs] in
            switch kind {
            case .keepSourceLeases, .keepLeases:
                if kind == .keepSourceLeases || to === old { renewal = life.now }
                return kind == .keepLeases && jobs.progress?.isFollowing == true ? .ended : nil
            case .tidy: return .ended
            case .follow: return try follow(from, to, jobs)
            case .thaw where !migration.isSourceFrozen || from.record == nil: return .thawed
            default: try require(from)
            }
            switch kind {
            case .record:
                try require(to)
                jobs.progress = MigrationProgress()
                jobs.progress?.isDestinationQuiet = to.lastRejection.map { life.now - $0 > .seconds(5) } ?? true
                return nil
            case .prove:
                try require(to)
                return .proof(proof)
            case .verify:
                try require(to)
                return nil
            case .cutOver:
                try require(to)
                guard let revision = frozen else {
                    try raiseAlarm(migration)
                    frozen = from.revision
                    return nil
                }
                guard to.revision >= revision else { return nil }
                guard from.history == to.history else { throw MigrationFailure("EndsDiffer", "they differ", .again) }
                return .cutOver(revision: revision, pause: .seconds(1), proof)
            case .freeze:
                if migration.isSourceFrozen, from.alarms.isEmpty { try raiseAlarm(migration) }
                let known = min(migration.commonRevision ?? 0, from.revision)
                life.require(known <= common, .writesKept, "revision \(known) is stated, but \(common) is in common")
                return .closed(
                    revision: from.revision, common: to.isUp ? common : known, isFrozen: !from.alarms.isEmpty)
            case .thaw:
                from.alarms.remove(migration.metadata.name)
                try loseAnswer()
                return .thawed
            case .checkFreeze: return .freeze(isActive: from.alarms.contains(migration.metadata.name))
            case .lateWrites: return .late(revision: from.revision, migration.status.lateWrites)
            default:
                life.require(false, .modelled, "the job \(kind)")
                return nil
            }
        }
    }

    private var proof: MigrationProof {
        var proof = MigrationProof()
        (proof.verdict, proof.time) = (.equal, life.now)
        return proof
    }

    private func follow(_ from: Cluster, _ to: Cluster, _ jobs: MigrationJobModel) throws -> MigrationResult? {
        if to === old { renewal = life.now }
        try require(from)
        try require(to)
        guard to.revision == common else {
            throw MigrationFailure("DestinationDiverged", "it has a revision of its own", to === old ? .over : .refill)
        }
        guard to.alarms.isEmpty else { throw MigrationFailure("RequestRefused", "it is frozen", .again) }
        if !hasFaults || life.chance(80) { to.history = from.history }
        var report = MigrationProgress()
        (report.isFollowing, report.hearsSource, report.lag) = (true, true, .zero)
        (report.applied, report.sourceRevision, report.recorded) = (to.revision, from.revision, from.revision)
        jobs.progress = report
        return nil
    }

    private func require(_ cluster: Cluster) throws {
        guard cluster.record != nil else { throw MigrationFailure("ClusterMissing", "it has no record", .again) }
        guard cluster.isUp else { throw MigrationFailure("ClusterUnavailable", "it does not answer", .again) }
    }

    private func raiseAlarm(_ migration: EtcdMigration) throws {
        guard let stored = records[migration.metadata.name], stored.metadata.deletionTimestamp == nil,
            stored.wantsFreeze, stored.status.phase == migration.status.phase,
            stored.status.cutoverFailures == migration.status.cutoverFailures
        else { throw MigrationFailure("CutOverEnded", "the cut-over has ended", .again) }
        ends(of: migration).from.alarms.insert(migration.metadata.name)
        try loseAnswer()
    }

    private func loseAnswer() throws {
        guard hasFaults, life.chance(15) else { return }
        life.count("lost answer")
        throw MigrationFailure("ClusterUnavailable", "the answer is lost", .again)
    }
}
