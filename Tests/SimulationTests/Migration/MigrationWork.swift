import Model

@testable import Plans

/// What the jobs of a migration do in the world; `migration` is the record as it was at the start of the job.
///
/// `MigrationTests`, `StandbyUpkeepTests` and `WayBackTests` hold it to real etcd.
struct MigrationWork {
    let migration: EtcdMigration
    unowned let controller: ControllerModel

    init(_ migration: EtcdMigration, _ controller: ControllerModel) {
        (self.migration, self.controller) = (migration, controller)
    }

    var life: Life { controller.life }
    var model: MigrationModel { controller.migrations }
    var jobs: MigrationJobs { model.jobs(of: migration) }
    var sourceRecord: EtcdCluster? { controller.store.clusters[migration.spec.sourceRef.name] }
    var destinationRecord: EtcdCluster? { controller.store.clusters[migration.spec.destinationRef.name] }
    var verificationID: MigrationJobID { MigrationJobID(.verify, migration.status, isOpen: false) }

    func source() throws -> MigrationEnd { try MigrationEnd(sourceRecord, controller) }
    func destination() throws -> MigrationEnd { try MigrationEnd(destinationRecord, controller) }

    func job(_ kind: MigrationJobID.Kind) -> MigrationJob {
        switch kind {
        case .check: MigrationJob(proceed: check)
        case .record: ReplicationModel(self).recording()
        case .follow: ReplicationModel(self).following()
        case .applyRecorded: MigrationJob { .applied(try ReplicationModel(self).applyRecorded()) }
        case .keepLeases: MigrationJob { jobs.progress?.isFollowing == true ? .ended : nil }
        case .keepSourceLeases: MigrationJob { nil }
        case .prove: MigrationJob { .proof(try compare(try source(), try destination())) }
        case .verify: verification()
        case .freeze where migration.status.wayBack != nil: MigrationJob(proceed: closeWayBack)
        case .freeze: CutOverModel(.freeze, self).job
        case .cutOver: CutOverModel(.cutOver, self).job
        case .sealGateways: CutOverModel(.lossyRollback, self).job
        case .releaseGateways:
            MigrationJob {
                releaseGateways()
                return .ended
            }
        case .lookAtDestination: MigrationJob { .destination(try lookAtDestination()) }
        case .thawDestination: MigrationJob(proceed: thawDestination)
        case .countNewerKeys: MigrationJob(proceed: countNewerKeys)
        case .countLoss: MigrationJob(proceed: countLoss)
        case .raiseRevision: MigrationJob(proceed: raiseRevision)
        case .survey: SurveyModel(self).job
        case .awaitQuiet: oldSource(since: life.now)
        case .lookAtSource: CutOverModel(.look, self).job
        case .watchSource: CutOverModel(.watch, self).job
        case .stopGateways: CutOverModel(.lossyFailover, self).job
        case .bridgeLeases: LeaseBridgeModel(self).job
        case .switchGateways: MigrationJob(proceed: switchNextGateway)
        case .checkFreeze: MigrationJob { .freeze(isActive: try source().raft.isFrozen(by: migration.freezeTag)) }
        case .thaw: MigrationJob(proceed: thaw)
        case .lateWrites: lateWrites(until: life.now + .seconds(30))
        case .tidy: MigrationJob { .ended }
        case .remove:
            MigrationJob {
                life.require(false, .modelled, "the removal of moved keys")
                return nil
            }
        }
    }

    func strikes(_ percent: Int) -> Bool { model.hasFaults && life.chance(percent) }

    private func lostAnswer() -> MigrationFailure {
        life.count("lost answer", "FAULT the answer about an alarm is lost")
        return MigrationFailure("ClusterUnavailable", "the answer is lost", .again)
    }

    // MARK: Comparisons

    private func check() throws -> MigrationResult? {
        let source = try source()
        guard source.isWhole else { throw MigrationFailure("NotHealthy", "a member does not serve", .again) }
        let existing = migration.spec.method.restoresDestination ? "" : try destination().raft.id.text
        return .fit(source: source.raft.id.text, destination: existing)
    }

    /// The source's revision that a destination has.
    func copied(to destination: Raft) -> Int64 {
        migration.spec.method == .copy
            ? model.checkpoints[migration.metadata.uid] ?? 0 : destination.state.keys.revision
    }

    /// Compares up to a revision, or else as far as the destination has come.
    func compare(_ source: MigrationEnd, _ destination: MigrationEnd, at revision: Int64 = 0) throws -> MigrationProof {
        let (original, copy) = (try source.keys(), try destination.keys())
        var proof = MigrationProof()
        proof.time = life.now
        guard source.isWhole || migration.failsOverByCutOver, destination.isWhole, !strikes(18) else { return proof }
        let hasUsers = migration.spec.method == .copy || revision == 0 || original.users == copy.users
        let isEqual = original.continues(copy) && copied(to: destination.raft) >= revision && hasUsers
        proof.verdict = isEqual ? .equal : .different
        proof.differences = isEqual ? [] : [MigrationDifference(code: "HashKV", subject: "", message: "they differ")]
        proof.differenceCount = Int64(proof.differences.count)
        return proof
    }

    private func verification() -> MigrationJob {
        let (name, end) = (verificationID, life.now + .seconds(300))
        return MigrationJob {
            guard !jobs.verified.contains(name) else { return life.now < end ? nil : .ended }
            let proof = try compare(try source(), try destination())
            guard proof.verdict == .equal else { return .proof(proof) }
            jobs.verified.insert(name)
            return nil
        } end: {
            jobs.verified.remove(name)
        }
    }

    // MARK: Freezes

    func raiseAlarm(at source: MigrationEnd, tag: MemberID? = nil) throws {
        let (raft, tag) = (try source.reach(), tag ?? migration.freezeTag)
        guard !raft.state.keys.users.isEnabled, raft.state.alarms.allSatisfy({ $0.memberID == tag }) else {
            throw MigrationFailure("Unsupported", "the source has users or another alarm", .over)
        }
        if strikes(25) {
            model.alarms.raiseLater(tag, in: raft)
            throw lostAnswer()
        }
        model.alarms.raise(tag, in: raft)
        if strikes(10) { throw lostAnswer() }
    }

    func liftAlarm(at end: MigrationEnd, tag: MemberID? = nil) throws {
        let (raft, isLost) = (try end.reach(), strikes(20))
        if !isLost || life.chance(50) { model.alarms.lift(tag ?? migration.freezeTag, in: raft) }
        if isLost { throw lostAnswer() }
    }

    private func releaseGateways() {
        let gateways = GatewayHandover.moving(migration, among: controller.store.gateways.all)
        for id in migration.abandonedHolds.reversed() {
            _ = controller.gateways.send(GatewayOrder(.release, id: id), to: gateways)
        }
    }

    private func thaw() throws -> MigrationResult? {
        defer { releaseGateways() }
        guard migration.isSourceFrozen, let record = sourceRecord,
            record.spec.provider != .local || record.metadata.deletionTimestamp == nil
        else { return .thawed }
        try liftAlarm(at: try source())
        return .thawed
    }

    private func closeWayBack() throws -> MigrationResult? {
        let source = try source()
        if migration.isSourceFrozen, !source.raft.isFrozen(by: migration.freezeTag) {
            try migration.requireFreezeWanted(by: controller.store.migrations[migration.metadata.name])
            try raiseAlarm(at: source)
        }
        let keys = source.raft.state.keys
        let known = min(migration.commonRevision ?? 0, keys.revision)
        let followed = destinationRecord.flatMap(controller.world.raft(of:))?.state.keys ?? keys
        let common = keys.revision - Int64(followed.lacks(keys))
        life.require(known <= common, .writesKept, "revision \(known) is stated, but \(common) is in common")
        return .closed(
            revision: keys.revision, common: (try? destination()) == nil ? known : common,
            isFrozen: source.raft.isFrozen(by: migration.freezeTag))
    }

    // MARK: The destination of a rollback

    private func lookAtDestination() throws -> DestinationLook {
        if migration.awaitsDestinationFreeze, (try? source()) == nil { return .sourceSilent }
        let end = try destination()
        let (state, tag) = (end.raft.state, migration.rollbackTag)
        let revision = state.keys.revision
        guard migration.isDestinationFrozen else { return .writable(revision: revision) }
        if end.raft.isFrozen(by: tag) { return .frozen(revision: revision) }
        guard migration.awaitsDestinationFreeze else { return .writable(revision: revision) }
        guard !state.keys.users.isEnabled, state.alarms.isEmpty else {
            return .refused(revision: revision, cause: "it has users or an alarm", isFinal: state.keys.users.isEnabled)
        }
        try migration.requireDestinationFreezeWanted(by: controller.store.migrations[migration.metadata.name])
        try raiseAlarm(at: end, tag: tag)
        return .frozen(revision: revision)
    }

    private func thawDestination() throws -> MigrationResult? {
        if let record = destinationRecord, migration.canThaw(destination: record) {
            try liftAlarm(at: try destination(), tag: migration.rollbackTag)
        }
        return .thawed
    }

    private func countNewerKeys() throws -> MigrationResult? {
        let (old, new) = (try source().keys(), try destination().keys())
        var keys = MigrationNewerKeys()
        (keys.revision, keys.created) = (new.revision, Int64(Set(new.writes).subtracting(old.writes).count))
        return .newerKeys(keys, duration: .milliseconds(10))
    }

    private func countLoss() throws -> MigrationResult? {
        let end = try destination()
        let keys = try end.keys()
        guard migration.hasRetiredSource, let common = migration.destinationRevisionAtMove else {
            return .loss(Int64(Set(keys.writes).subtracting(try source().keys().writes).count))
        }
        let raise = migration.status.hasFailedOver ? end.record.status.restore?.revisionBump ?? 0 : 0
        return .loss(max(0, keys.revision - common - raise))
    }

    private func raiseRevision() throws -> MigrationResult? {
        let raft = try (migration.status.phase == .rolledBack ? source() : destination()).reach()
        let missing = (migration.status.raiseTo ?? 0) + 1 - raft.state.keys.revision
        guard missing <= 500_000 else { throw MigrationFailure("RevisionNotRaised", "it is too far behind", .over) }
        guard raft.state.alarms.isEmpty else { throw MigrationFailure("RequestRefused", "it is frozen", .again) }
        raft.commit { $0.keys = $0.keys.raised(by: max(1, missing)) }
        return .raised(raft.state.keys.revision)
    }

    // MARK: After the cut-over

    private func oldSource(since start: Timestamp) -> MigrationJob {
        MigrationJob {
            guard let raft = try? destination().raft else {
                jobs.oldSource = .blocked("the old source does not serve")
                return nil
            }
            let last = max(raft.lastRejection ?? start, start)
            jobs.oldSource = life.now - last >= .seconds(12) ? .quiet : last > start ? .hasWriters : .observed
            return nil
        } end: {
            jobs.oldSource = nil
        }
    }

    /// Points one more record to the new cluster; the result comes when all do.
    private func switchNextGateway() -> MigrationResult? {
        let store = controller.store
        guard let change = migration.status.gateways,
            store.migrations[migration.metadata.name]?.status.gateways == change
        else { return .ended }
        guard let name = change.names.first(where: { store.gateways[$0]?.clusterName == change.from }) else {
            return .switched(pause: nil, late: [])
        }
        let next = store.clusters[change.to]
        life.require(
            next?.spec.restore == nil || next?.status.restore.map { $0.isOpen || $0.phase == .succeeded } == true,
            .verified,
            "a gateway points to a destination that is not open")
        controller.gateways.edit(name) {
            $0.point(
                to: change.to, continuesHistory: change.continuesHistory, cause: .migration(migration.metadata.name))
        }
        return nil
    }

    private func lateWrites(until end: Timestamp) -> MigrationJob {
        MigrationJob {
            let status = migration.status
            let keys = try source().keys()
            guard !status.hasFailedOver else { return .late(revision: keys.revision, status.lateWrites) }
            let destination = try destination().raft
            var writes = status.lateWrites ?? MigrationLateWrites()
            let count = keys.revision - max(writes.revision, migration.commonRevision ?? 0)
            guard life.now >= end || count > 0 && life.chance(15) else { return nil }
            let late = keys.writes.suffix(Int(count)).filter { !destination.state.keys.writes.contains($0) }
            if !late.isEmpty { destination.append(late) }
            writes.carried += count
            writes.revision = keys.revision
            return .late(revision: keys.revision, writes)
        }
    }
}

extension Raft {
    /// Repeats writes of another cluster, with revisions of this one.
    func append(_ writes: [Int]) {
        commit { state in
            state.keys.writes += writes
            state.keys.revision += Int64(writes.count)
        }
    }
}
