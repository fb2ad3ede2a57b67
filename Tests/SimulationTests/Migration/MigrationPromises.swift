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
            !isSourceLeaving, hasCompleted, migration.status.wayBack == nil, migration.status.frozenRevision != nil,
            migration.spec.cutover.freeze == .alarm, migration.spec.cutover.source == .frozen,
            !source.isFrozen(by: migration.freezeTag), new.raft?.isFrozen(by: migration.rollbackTag) == false
        else { return }
        let reason = migration.status.conditions[.destinationFrozen]?.reason
        let isExplained = ["DestinationSilent", "NotFrozen"].contains(reason) || wasDestinationSilent
        life.require(
            isExplained, .oneWriter, "both clusters take writes in a rollback, with the reason \(reason ?? "none")")
        wasDestinationSilent = true
    }

    private func checkSourceAfterCutOver() {
        defer { sourceRevision = source.state.keys.revision }
        guard source.state.keys.revision > sourceRevision, let migration, hasCompleted, Self.staysFrozen(migration),
            migration.status.wayBack == nil, !migration.status.hasFailedOver
        else { return }
        life.require(
            migration.spec.goal == .rolledBack || migration.metadata.deletionTimestamp != nil || isSourceLeaving,
            .oneWriter, "the source takes a write after the cut-over")
    }

    // MARK: When a record is stored

    private func check(cluster: EtcdCluster?, after former: EtcdCluster?) {
        life.require(
            cluster?.spec.restore?.migrationRef == nil || cluster?.status.restore?.phase != .succeeded || hasCompleted,
            .oneWriter,
            "the destination serves before the cut-over")
        // The members of a Local cluster stop with its record.
        guard cluster == nil, former?.spec.provider == .imported else { return }
        life.require(!isFrozenInTime(source), .converges, "the record of a frozen source is removed")
    }

    private func check(migration stored: EtcdMigration?, after former: EtcdMigration?) {
        guard let former else { return }
        guard let stored else {
            life.count(
                former.spec.reverses == nil ? "deleted" : "the way back is deleted", "\(former.metadata.name) is gone")
            let isFrozen = ends(of: former).from?.isFrozen(by: former.freezeTag) ?? false
            let isExcused =
                model.alarms.late.contains(former.freezeTag)
                || old.record?.spec.provider != .imported && isSourceLeaving
            return life.require(!isFrozen || isExcused, .converges, "the freeze outlives its migration")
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
        // After its cut-over, the way back may have been deleted with its freeze.
        life.require(
            !migration.spec.wayBack || hasReturned || source.state.keys.continues(new.raft?.state.keys ?? Keyspace()),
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
        let isHeld = old.record?.metadata.finalizers.contains { $0.hasPrefix(EtcdMigration.finalizer) } ?? false
        guard let migration else {
            let isLeft =
                isHeld || back != nil || old.record != nil && isFrozenInTime(source) || isFrozenInTime(new.raft)
            return isLeft ? (.converges, "a finalizer, a freeze or the way back outlives the migration") : nil
        }
        let status = migration.status
        guard status.phase.isOver, migration.metadata.deletionTimestamp == nil, back?.metadata.deletionTimestamp == nil,
            !status.isSwitchingGateways
        else { return (.converges, "the migration stays \(status.phase.rawValue): \(status.message)") }
        if status.phase == .completed, migration.spec.goal == .rolledBack,
            status.wayBack == nil || !migration.spec.wayBack
        {
            return (.converges, "the migration is not rolled back: \(status.message)")
        }
        guard
            status.phase != .completed || new.record?.spec.restore == nil
                || new.record?.status.restore?.phase == .succeeded
        else { return (.converges, "the destination does not serve") }
        if let breach = breach(atDestinationOf: migration) { return breach }
        return status.wayBack == nil ? breach(atSourceOf: migration, isHeld: isHeld) : breach(ofWayBack: migration)
    }

    /// After a rollback, the destination is frozen or the status says that it is not, and its newer keys are counted.
    private func breach(atDestinationOf migration: EtcdMigration) -> Breach? {
        let status = migration.status
        guard status.phase == .rolledBack else { return nil }
        guard status.conditions[.ready]?.status == .true else { return (.converges, "the rollback is not Ready") }
        guard old.record != nil, let raft = new.raft, status.wayBack?.state != .returned || back == nil else {
            return nil
        }
        let isFrozen = raft.isFrozen(by: migration.rollbackTag)
        // Another alarm prevents the freeze, unless a delayed request raises it afterwards.
        let others = raft.state.alarms.map(\.memberID).filter { $0 != migration.rollbackTag }
        let mustFreeze =
            migration.spec.cutover.freeze == .alarm && status.wayBack?.state != .returned
            && !raft.state.keys.users.isEnabled && others.allSatisfy { isFrozen && model.alarms.late.contains($0) }
        guard isFrozen == mustFreeze, status.conditions[.destinationFrozen]?.status == (isFrozen ? .true : .false)
        else {
            return (.oneWriter, "the destination is \(isFrozen ? "" : "not ")frozen: \(status.conditions)")
        }
        let newer = Int64(Set(raft.state.keys.writes).subtracting(source.state.keys.writes).count)
        return status.rollback?.newerKeys?.created == newer
            ? nil : (.oneWriter, "\(newer) keys exist only in the destination, but the status does not count them")
    }

    private func breach(atSourceOf migration: EtcdMigration, isHeld: Bool) -> Breach? {
        guard let record = old.record else { return nil }
        let (status, keys) = (migration.status, source.state.keys)
        // An alarm would weaken the permission checks of a source that returns after a failover.
        let staysFrozen = Self.staysFrozen(migration) && !keys.users.isEnabled
        guard source.isFrozen(by: migration.freezeTag) == staysFrozen else {
            return staysFrozen ? (.oneWriter, "the source is not frozen") : (.converges, "the source stays frozen")
        }
        guard isHeld == (staysFrozen && record.spec.provider == .imported), migration.isSourceFrozen == staysFrozen
        else {
            return (.converges, "the records do not show whether the source is frozen")
        }
        guard status.phase == .completed else { return nil }
        // Later writes to the source are copied, or a condition shows them.
        let isShown =
            status.conditions.contains { $0.reason == "WritesAfterCutover" }
            && status.lateWrites?.revision == keys.revision
        let missing = Set(keys.writes).subtracting(new.raft?.state.keys.writes ?? []).count
        return missing == 0 || isShown ? nil : (.oneWriter, "the destination lacks \(missing) writes of the source")
    }

    private func breach(ofWayBack migration: EtcdMigration) -> Breach? {
        let (status, state) = (migration.status, migration.status.wayBack?.state)
        let (keys, followed) = (source.state.keys, new.raft?.state.keys ?? Keyspace())
        let isSourceFrozen = source.isFrozen(by: migration.freezeTag)
        let isDestinationFrozen = back.map { new.raft?.isFrozen(by: $0.freezeTag) == true } ?? isFrozenInTime(new.raft)
        guard status.phase == .completed else {
            if isSourceFrozen, old.record != nil { return (.converges, "the source is frozen after the rollback") }
            guard state == .returned else { return nil }
            return isDestinationFrozen == (back != nil)
                ? nil : (.oneWriter, "the destination is \(isDestinationFrozen ? "" : "not ")frozen after the rollback")
        }
        if isDestinationFrozen { return (.converges, "the destination is frozen") }
        guard state == .broken || state == .ended else {
            let isInStep = state == .inStep && migration.spec.goal == .migrated && keys.writes == followed.writes
            return isInStep ? nil : (.converges, "the way back stays \(String(describing: status.wayBack))")
        }
        if back != nil { return (.converges, "the way back stays") }
        guard old.record != nil else { return nil }
        guard isSourceFrozen else { return (.oneWriter, "the old source is not frozen again") }
        return followed.continues(keys) || status.conditions[.sourceFrozen]?.reason == "WritesAfterCutover"
            ? nil : (.oneWriter, "writes to the old source are not reported")
    }
}
