import Model

@testable import Plans

/// The invariants of the migration from "old" to "new", of its way back, and of their gateways.
final class MigrationPromises: Activity {
    /// An invariant, and how the state differs from it.
    typealias Breach = (invariant: Invariant, detail: String)

    static let name = "move"
    static let backName = "move-back"

    private unowned let simulator: Simulator
    private let old: SimulatedCluster
    private let new: SimulatedCluster
    /// It outlives the record.
    private let source: Raft
    private var sourceRevision: Int64
    private var hasCompleted = false
    /// Whether an administrator has lifted a freeze of the source.
    var wasDisarmed = false
    /// Whether a way back may have lifted the freeze of the source.
    private(set) var hasFollowed = false
    /// Whether the cut-over has left the source frozen.
    private var wasFrozen = false
    /// The cluster that must be retired, by the last records of the migration and its way back.
    private var left: String?
    /// Whether the rollback has had to release the source without a freeze of the destination.
    private var wasDestinationSilent = false
    /// The cluster to which the gateways belong.
    private var home = "old"
    /// How many leases had been granted at the source when a cut-over compared them; a grant changes no revision.
    private var comparedGrants = 0

    init(_ simulator: Simulator, source: Raft) {
        (self.simulator, self.source, sourceRevision) = (simulator, source, source.state.keys.revision)
        (old, new) = (simulator.cluster("old"), simulator.cluster("new"))
        simulator.store.clusters.watch { [unowned self] in check(cluster: $1, after: $0) }
        simulator.store.migrations.watch { [unowned self] in check(migration: $1, after: $0) }
        model.didPass = { [unowned self] in checkFigures(of: $0) }
        model.willRemoveChanges = { [unowned self] in checkRemoval(ofChangesOf: $0) }
        model.didCompare = { [unowned self] in comparedGrants = gateways.grants[$0.spec.sourceRef.name] ?? 0 }
    }

    private var life: Life { simulator.life }
    private var model: MigrationModel { simulator.controller.migrations }
    private var gateways: SimulatedGateways { simulator.gateways }
    private var hasGateways: Bool { !simulator.store.gateways.all.isEmpty }
    private var migration: EtcdMigration? { simulator.store.migrations[Self.name] }
    private var back: EtcdMigration? { simulator.store.migrations[Self.backName] }
    private var isSourceLeaving: Bool { old.record == nil || old.record?.metadata.deletionTimestamp != nil }

    private func ends(of migration: EtcdMigration) -> (from: Raft?, to: Raft?) {
        migration.spec.reverses == nil ? (source, new.raft) : (new.raft, source)
    }

    private func copied(by migration: EtcdMigration) -> Int64 {
        ends(of: migration).to.map(MigrationWork(migration, simulator.controller).copied) ?? 0
    }

    /// The health inspection reports an alarm that arrives too late for its migration.
    private func isFrozenInTime(_ raft: Raft?) -> Bool {
        raft?.state.alarms.contains { $0.isFreeze && !model.alarms.late.contains($0.memberID) } ?? false
    }

    private static func staysFrozen(_ migration: EtcdMigration) -> Bool {
        let (cutover, status) = (migration.spec.cutover, migration.status)
        return status.phase == .completed && cutover.freeze == .alarm
            && (cutover.source == .frozen || status.hasFailedOver)
    }

    // MARK: In every step

    func work() {
        checkSourceAfterCutOver()
        checkEndsInRollback()
    }

    /// In a rollback, a source that was frozen takes writes only beside a frozen destination, or a status that says why not.
    private func checkEndsInRollback() {
        guard let migration, migration.spec.goal == .rolledBack, migration.metadata.deletionTimestamp == nil,
            !isSourceLeaving, hasCompleted, !hasFollowed, !wasDisarmed, migration.status.frozenRevision != nil,
            migration.spec.cutover.freeze == .alarm, migration.spec.cutover.source == .frozen,
            !source.isFrozen(by: migration.freezeTag), new.raft?.isFrozen(by: migration.rollbackTag) == false
        else { return }
        let reason = migration.status.conditions[.destinationFrozen]?.reason
        let isExplained = ["DestinationSilent", "NotFrozen"].contains(reason) || wasDestinationSilent
        life.require(
            isExplained, .oneWriter, "both clusters take writes in a rollback, with the reason \(reason ?? "none")")
        wasDestinationSilent = true
    }

    /// A retired source takes no write, with or without its migration, until a way back or a person opens it.
    private func checkSourceAfterCutOver() {
        defer { sourceRevision = source.state.keys.revision }
        if let migration { wasFrozen = Self.staysFrozen(migration) && !migration.status.hasFailedOver }
        guard source.state.keys.revision > sourceRevision, left == "old", wasFrozen else { return }
        life.require(hasFollowed || wasDisarmed, .oneWriter, "the source takes a write after the cut-over")
    }

    // MARK: When a record is stored

    private func check(cluster: EtcdCluster?, after former: EtcdCluster?) {
        life.require(
            cluster?.spec.restore?.migrationRef == nil || cluster?.status.restore?.phase != .succeeded || hasCompleted,
            .oneWriter,
            "the destination serves before the cut-over")
        // The members of a Local cluster stop with its record.
        guard cluster == nil, former?.spec.provider == .imported else { return }
        life.require(
            !isFrozenInTime(source) || left == "old", .converges, "the record of a frozen source is removed")
    }

    private func check(migration stored: EtcdMigration?, after former: EtcdMigration?) {
        guard let former else { return }
        guard let stored else {
            life.count(
                former.spec.reverses == nil ? "deleted" : "the way back is deleted", "\(former.metadata.name) is gone")
            let isFrozen = ends(of: former).from?.isFrozen(by: former.freezeTag) ?? false
            let isExcused =
                model.alarms.late.contains(former.freezeTag) || former.hasRetiredSource
                || former.status.phase == .rolledBack
                || old.record?.spec.provider != .imported && isSourceLeaving
            return life.require(!isFrozen || isExcused, .converges, "the freeze outlives its migration")
        }
        if stored.spec.reverses != nil, stored.status.phase == .replaying { hasFollowed = true }
        if stored.status.retiredCluster != former.status.retiredCluster {
            // The end of the first migration's order follows that of the way back.
            let isHandedOver = stored.status.wayBack?.state == .returned
            if !isHandedOver { left = stored.status.retiredCluster.isEmpty ? nil : stored.status.retiredCluster }
        }
        if let state = stored.status.wayBack?.state, state != former.status.wayBack?.state {
            life.count(state.rawValue)
        }
        if stored.status.conditions[.destinationFrozen]?.status == .true, stored.metadata.deletionTimestamp == nil,
            stored.status.rollback?.frozenRevision != nil, !isSourceLeaving
        {
            life.require(new.raft?.isFrozen(by: stored.rollbackTag) != false, .freshEvidence, "no freeze is set")
        }
        guard stored.status.phase != former.status.phase else { return }
        switch stored.status.phase {
        case .completed: checkCompletion(of: stored)
        case .rolledBack: checkRollback(of: stored)
        default: break
        }
    }

    private func checkCompletion(of migration: EtcdMigration) {
        let (status, (from, to)) = (migration.status, ends(of: migration))
        let (original, copy) = (from?.state.keys ?? Keyspace(), to?.state.keys ?? Keyspace())
        hasCompleted = true
        new.clients.clusters = ["new"]
        sourceRevision = source.state.keys.revision
        home = migration.spec.destinationRef.name
        life.count(migration.spec.reverses != nil ? "cut-over back" : status.hasFailedOver ? "failover" : "cut-over")
        let (stated, copied) = (status.frozenRevision ?? status.applied ?? 0, copied(by: migration))
        life.require(copied >= stated, .writesKept, "revision \(stated) is stated, but \(copied) is copied")
        life.require(
            status.hasFailedOver || migration.spec.cutover.freeze == .gateway || copy.continues(original), .writesKept,
            "\(home) lacks \(copy.lacks(original)) writes after the cut-over")
        guard hasGateways else { return }
        // Instances that are cut off still serve the source.
        if status.hasFailedOver { gateways.mayServeTwoClusters = true }
        checkHistory(of: migration, continues: !status.hasFailedOver && migration.spec.method != .copy)
        guard let revision = status.frozenRevision else { return }
        let name = migration.spec.sourceRef.name
        let seen = gateways.seenRevisions[name] ?? 0
        life.require(seen <= revision, .writesKept, "a client has seen revision \(seen), but \(revision) was verified")
        life.require(
            gateways.grants[name] ?? 0 == comparedGrants, .writesKept, "a lease was granted after the comparison")
    }

    private func checkRollback(of migration: EtcdMigration) {
        let hasReturned = migration.status.wayBack?.state == .returned
        if migration.status.wayBack != nil, !hasReturned { life.count("lossy rollback") }
        // A destination that cannot be frozen is an accepted risk.
        life.require(
            migration.acceptsLostWrites || hasReturned || isSourceLeaving
                || migration.status.rollback?.freezeTime == nil
                || Set(new.raft?.state.keys.writes ?? []).isSubset(of: source.state.keys.writes),
            .writesKept, "the rollback loses writes without a confirmation")
        guard hasGateways, !isSourceLeaving, !hasReturned else { return }
        home = "old"
        checkHistory(of: migration, continues: false)
    }

    private func checkHistory(of migration: EtcdMigration, continues: Bool) {
        life.require(
            migration.status.gateways?.continuesHistory == continues, .revisionsRise,
            "watches would continue in another history")
    }

    private func checkFigures(of migration: EtcdMigration) {
        let status = migration.status
        guard !status.phase.isOver, migration.metadata.deletionTimestamp == nil,
            status.lagRevisions == 0 || status.conditions[.synced]?.status == .true
        else { return }
        life.count("no lag")
        let from = ends(of: migration).from
        let lag = from?.hasQuorum == true ? (from?.state.keys.revision ?? 0) - copied(by: migration) : nil
        life.require(
            lag ?? .max <= status.lagRevisions ?? -1, .freshEvidence,
            "the lag is \(lag.map { "\($0)" } ?? "unknown"), but \(status.lagRevisions ?? -1) is stated")
    }

    private func checkRemoval(ofChangesOf migration: EtcdMigration) {
        guard migration.status.hasFailedOver else { return }
        let recorded = model.spools[migration.metadata.uid]?[migration.status.seeding]?.keys ?? Keyspace()
        // While its revision is raised, the destination has its data under the former cluster ID.
        life.require(
            simulator.world.rafts.contains { $0.cluster == "new" && $0.state.keys.continues(recorded) }, .writesKept,
            "the changes up to \(recorded.revision) are removed, but the destination lacks some")
    }

    // MARK: In the end

    /// What is still wrong once the faults have ended; nil if nothing is.
    var breach: Breach? {
        if let gap = model.alarms.gap { return (.converges, gap) }
        if let instance = simulator.world.gateways.first(where: { $0.cluster.name != home || $0.holdsWrites }) {
            return (.converges, "\(instance.name) has \(instance.cluster.name), holding: \(instance.holdsWrites)")
        }
        if let breach = breach(at: old, source) ?? new.raft.flatMap({ breach(at: new, $0) }) { return breach }
        let isHeld = old.record?.metadata.finalizers.contains { $0.hasPrefix(EtcdMigration.finalizer) } ?? false
        guard let migration else {
            return isHeld || back != nil ? (.converges, "a finalizer or the way back outlives the migration") : nil
        }
        let status = migration.status
        guard status.phase.isOver, migration.metadata.deletionTimestamp == nil, back?.metadata.deletionTimestamp == nil,
            !status.isSwitchingGateways, status.raiseTo == nil
        else { return (.converges, "the migration stays \(status.phase.rawValue): \(status.message)") }
        if status.phase == .completed, migration.spec.goal == .rolledBack {
            return (.converges, "the migration is not rolled back: \(status.conditions[.ready]?.message ?? "")")
        }
        guard
            status.phase != .completed || new.record?.spec.restore == nil
                || new.record?.status.restore?.phase == .succeeded
        else { return (.converges, "the destination does not serve") }
        if isHeld, status.wayBack?.isActive != true { return (.converges, "the finalizer stays on the source") }
        return breach(afterRollback: migration) ?? breach(afterCutOver: migration) ?? breach(ofWayBack: migration)
    }

    /// Only the cluster that was left is retired: frozen if it can be, and stopped if it is Local.
    private func breach(at cluster: SimulatedCluster, _ raft: Raft) -> Breach? {
        guard let record = cluster.record, record.metadata.deletionTimestamp == nil else { return nil }
        guard left == cluster.name else {
            let isFree = record.status.retirement == nil && !isFrozenInTime(raft)
            return isFree ? nil : (.converges, "\(cluster.name) stays retired or frozen")
        }
        guard let retirement = record.status.retirement else { return (.oneWriter, "\(cluster.name) is not retired") }
        guard cluster !== old || migration?.status.wayBack?.state != .inStep else { return nil }
        guard record.spec.provider == .imported else {
            let isSilent = retirement.state == .stopped && !cluster.homes.contains(where: \.servesClients)
            return isSilent ? nil : (.oneWriter, "\(cluster.name) still answers: \(retirement)")
        }
        // An alarm would weaken the permission checks.
        let mustFreeze = !retirement.freezeTag.isEmpty && !raft.state.keys.users.isEnabled
        guard retirement.state == .answering, !mustFreeze || raft.state.alarms.contains(where: \.isFreeze) else {
            return (.oneWriter, "\(cluster.name) is not frozen: \(retirement)")
        }
        return nil
    }

    /// After a rollback without a way back, the keys that only the destination has are counted.
    private func breach(afterRollback migration: EtcdMigration) -> Breach? {
        let status = migration.status
        guard status.phase == .rolledBack else { return nil }
        guard status.conditions[.ready]?.status == .true else { return (.converges, "the rollback is not Ready") }
        guard old.record != nil, let raft = new.raft, status.wayBack?.state != .returned else { return nil }
        let newer = Int64(Set(raft.state.keys.writes).subtracting(source.state.keys.writes).count)
        // A destination that is not frozen can take a write just before it stops.
        let isExact = migration.isDestinationFrozen || new.record?.status.retirement == nil
        return status.rollback?.newerKeys.map { $0.created == newer || !isExact } == true
            ? nil : (.oneWriter, "\(newer) keys exist only in the destination, but the status does not count them")
    }

    /// Later writes to the source are copied, or a condition shows them.
    private func breach(afterCutOver migration: EtcdMigration) -> Breach? {
        guard migration.status.phase == .completed, let record = old.record else { return nil }
        let missing = Set(source.state.keys.writes).subtracting(new.raft?.state.keys.writes ?? []).count
        let isShown = migration.status.conditions.contains { $0.reason == "WritesAfterCutover" }
        // The risk SourceWritable includes a write between the last look and the stop.
        let isAccepted = migration.spec.cutover.freeze != .alarm && record.status.retirement?.state == .stopped
        return missing == 0 || isShown || isAccepted
            ? nil : (.oneWriter, "the destination lacks \(missing) writes of the source")
    }

    private func breach(ofWayBack migration: EtcdMigration) -> Breach? {
        guard migration.status.phase == .completed, let wayBack = migration.status.wayBack else { return nil }
        let followed = new.raft?.state.keys ?? Keyspace()
        let isSound =
            switch wayBack.state {
            case .recording: !migration.spec.wayBack && wayBack.recorded == followed.revision
            case .inStep: migration.spec.wayBack && source.state.keys.writes == followed.writes
            case .broken, .ended: back == nil
            case .waiting, .notInStep, .returning, .returned: false
            }
        return isSound ? nil : (.converges, "the way back stays \(wayBack)")
    }
}
