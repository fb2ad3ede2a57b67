import Model

/// Turns the decisions of ``WayBackPlan`` into the status and the effects of the first migration.
enum WayBackStep {
    static func take(_ decision: WayBackPlan.Decision, _ draft: inout MigrationStep) -> Outcome {
        switch decision {
        case .store(let record):
            if record.metadata.uid.isEmpty {
                draft.forget([.keepLeases, .prove])
                draft.step.effects.append(.removeChanges)
            }
            draft.step.effects.append(.storeWayBack(record))
            return .again(after: .zero, because: "the way back has its orders")
        case .delete(let record):
            draft.step.effects.append(.deleteWayBack(record))
            return .again(after: .zero, because: "the way back is over")
        case .wait:
            let left = draft.step.record.wayBackEnds.map { $0 - draft.now }.flatMap { $0 >= .zero ? $0 : nil }
            return .again(
                after: min(MigrationStep.watchInterval, (left ?? MigrationStep.watchInterval) + .seconds(1)),
                because: "a change of the way back wakes the migration")
        case .returned(let back): return returned(back, &draft)
        case .end(let state, let why): return end(state, why, &draft)
        case .freeze:
            draft.noteFreeze()
            return .again(after: .zero, because: "the freeze is stored before it is made")
        case .repeatJob(let kind):
            if case .failed(let failure) = draft.state(of: kind) {
                draft.step.warning(failure.reason, "the way back waits for the source: \(failure)")
            }
            draft.forget([kind])
            return .again(after: .seconds(2), because: "the job is repeated")
        case .closed(let revision, let common, let isFrozen):
            return closed(at: revision, common: common, isFrozen: isFrozen, &draft)
        case .restart:
            draft.status.wayBack = MigrationWayBack(of: draft.step.record)
            draft.status.rollbackLoss = nil
            return .again(after: .zero, because: "the way back is stored before its record is created")
        case .record:
            // The end of the job wakes the record.
            let isHeard: Bool = draft.facts.progress?.hearsSource == true
            return .again(after: isHeard ? .seconds(5) : MigrationStep.pollInterval, because: "changes are recorded")
        case .skipCheck:
            draft.forget([.freeze])
            let now = draft.now.wholeSeconds
            draft.status.wayBack?.closeTime = now
            return .again(after: .zero, because: "the way back is over")
        }
    }

    /// Notes that the old source accepts the writes of the way back.
    static func thawed(_ draft: inout MigrationStep) -> Outcome {
        draft.step.normal(
            "SourceFollows",
            "the source is not frozen any more, so that it can follow \(draft.spec.destinationRef.name)")
        return .again(after: .zero, because: "the source can follow")
    }

    /// Runs the jobs that look after the old source until it follows.
    ///
    /// Its clients renew their leases at the destination, and an expiry would be a revision that the destination does not
    /// have. Members that are stopped give each lease its whole time again when they start.
    static func keepJobs(_ draft: inout MigrationStep) {
        let status: EtcdMigrationStatus = draft.status
        let isWaiting: Bool =
            status.phase == .completed && status.wayBack.map { $0.isActive && $0.lagRevisions == nil } ?? false
        let hasLeases: Bool = draft.spec.keepsWayBack && draft.facts.sourceRetirement?.state != .stopped
        draft.keep(.keepSourceLeases, running: hasLeases && (status.phase == .cutOver || isWaiting))
        guard draft.spec.reverses != nil else { return }
        let awaitsThaw: Bool = draft.facts.partner.map { $0.wantsSourceToFollow && $0.isSourceFrozen } ?? false
        draft.keep(.awaitQuiet, running: status.phase == .seeding && awaitsThaw && !draft.facts.isDestinationKept)
        guard status.phase == .seeding else { return draft.status.conditions.removeAll { $0.type == .wayBack } }
        let isRecording: Bool = draft.facts.recording.isUnderway && draft.facts.progress?.hearsSource == true
        let name: String = draft.spec.sourceRef.name
        let cause: String? = status.failures > 0 ? status.conditions[.ready]?.message : draft.facts.progress?.failure
        draft.set(
            Condition(
                .wayBack, isRecording ? .true : .false, reason: MigrationWayBackState.recording.rawValue,
                message: isRecording
                    ? "the changes of \(name) are recorded; a rollback keeps all writes"
                    : "the changes of \(name) are not recorded now" + (cause.map { ": \($0)" } ?? "")))
    }

    /// Orders the deletion of both records; nil if this one need not wait for the other.
    static func beforeDeletion(_ draft: inout MigrationStep) -> Outcome? {
        guard let partner = draft.facts.partner else { return nil }
        guard draft.spec.reverses == nil else {
            // Otherwise the first migration would freeze the cluster that serves again.
            let isUnseen =
                draft.status.phase == .completed && partner.status.wayBack?.isActive == true
            return isUnseen ? .again(after: MigrationStep.pollInterval, because: "the rollback is stored first") : nil
        }
        guard let back = draft.step.record.wayBack(among: partner) else { return nil }
        if back.metadata.deletionTimestamp == nil { draft.step.effects.append(.deleteWayBack(back)) }
        draft.status.message = "the way back is deleted first: \(back.status.message)"
        return .again(after: MigrationStep.pollInterval, because: draft.status.message)
    }

    private static func returned(_ back: EtcdMigrationStatus, _ draft: inout MigrationStep) -> Outcome {
        let (source, destination) = (draft.spec.sourceRef.name, draft.spec.destinationRef.name)
        var message = back.message
        if let revision = back.frozenRevision {
            message = "\(source) serves again from revision \(revision) on, with all writes to \(destination)"
            message += back.pause.map { "; writes were stopped for \($0.readableText)" } ?? ""
        }
        draft.status.gateways = back.gateways
        if let failed = back.conditions[.revisionRaised] { draft.set(failed) }
        // The way back has retired the destination.
        draft.status.retiredCluster = ""
        draft.status.wayBack?.state = .returned
        draft.status.wayBack?.message = message
        draft.status.wayBack?.lagRevisions = nil
        return draft.end(.rolledBack, message)
    }

    private static func end(_ state: MigrationWayBackState, _ why: String, _ draft: inout MigrationStep) -> Outcome {
        draft.status.wayBack?.state = state
        draft.status.wayBack?.message = why
        draft.status.wayBack?.recorded = nil
        draft.status.risks = []
        draft.status.wayBack?.lagRevisions = nil
        if state == .broken {
            draft.step.warning("WayBackBroken", "\(why); a rollback would lose writes")
        } else {
            draft.step.normal("WayBackEnded", why)
        }
        return .again(after: .zero, because: "the end of the way back is stored before the source is checked")
    }

    private static func closed(
        at revision: Int64, common: Int64, isFrozen: Bool, _ draft: inout MigrationStep
    ) -> Outcome {
        draft.forget([.freeze])
        let now = draft.now.wholeSeconds
        draft.status.wayBack?.closeTime = now
        draft.status.wayBack?.applied = common
        draft.status.sourceRevision = revision
        if !isFrozen, draft.status.freezeTime != nil {
            draft.step.effects.append(.releaseSource)
            draft.step.record.noteThaw()
        }
        if revision > common {
            draft.step.warning("WritesAfterCutover", "the source changed from revision \(common) to \(revision)")
        }
        return .again(after: .zero, because: "the source was checked")
    }
}
