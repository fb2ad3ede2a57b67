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
            if case .failed(let failure) = draft.facts.jobs[draft.job(kind).name] {
                draft.step.warning(failure.reason, "the way back waits for the source: \(failure)")
            }
            draft.forget([kind])
            return .again(after: .seconds(2), because: "the job is repeated")
        case .closed(let revision, let common, let isFrozen):
            return closed(at: revision, common: common, isFrozen: isFrozen, &draft)
        case .skipCheck:
            draft.forget([.freeze])
            let now = draft.now.wholeSeconds
            draft.status.wayBack?.closeTime = now
            return .again(after: .zero, because: "the way back is over")
        }
    }

    /// Notes that the old source accepts the writes of the way back.
    static func thawed(_ draft: inout MigrationStep) -> Outcome {
        if draft.status.message.hasSuffix(MigrationStep.frozenNote) {
            draft.status.message.removeLast(MigrationStep.frozenNote.count)
        }
        draft.step.normal(
            "SourceFollows",
            "the source is not frozen any more, so that it can follow \(draft.spec.destinationRef.name)")
        return .again(after: .zero, because: "the source can follow")
    }

    /// Renews the leases of the old source from the cut-over until it follows.
    ///
    /// Its clients renew them at the destination, and an expiry would be a revision that the destination does not have.
    static func keepLeases(_ draft: inout MigrationStep) {
        let (job, status) = (draft.job(.keepSourceLeases), draft.status)
        let isWaiting = status.wayBack.map { $0.isActive && $0.lagRevisions == nil } ?? false
        let isNeeded = draft.spec.wayBack && (status.phase == .cutOver || status.phase == .completed && isWaiting)
        let state = draft.facts.jobs[job.name] ?? .none
        if isNeeded, !state.isUnderway { draft.step.effects.append(.start(job)) }
        if !isNeeded, state != .none { draft.forget([.keepSourceLeases]) }
    }

    /// Orders the deletion of both records; nil if this one need not wait for the other.
    static func beforeDeletion(_ draft: inout MigrationStep) -> Outcome? {
        guard let partner = draft.facts.partner else { return nil }
        guard draft.spec.reverses == nil else {
            // Otherwise the first migration would freeze the cluster that serves again.
            let isUnseen =
                draft.status.phase == .completed && partner.status.wayBack?.isActive == true
                && partner.metadata.deletionTimestamp == nil
            return isUnseen ? .again(after: MigrationStep.pollInterval, because: "the rollback is stored first") : nil
        }
        guard let back = draft.step.record.wayBack(among: partner) else { return nil }
        if back.metadata.deletionTimestamp == nil { draft.step.effects.append(.deleteWayBack(back)) }
        draft.status.message =
            "the way back is deleted first; see \(back.metadata.command("describe em \(back.metadata.name)"))"
        return .again(after: MigrationStep.pollInterval, because: draft.status.message)
    }

    private static func returned(_ back: EtcdMigrationStatus, _ draft: inout MigrationStep) -> Outcome {
        let (source, destination) = (draft.spec.sourceRef.name, draft.spec.destinationRef.name)
        var message = back.message
        if let revision = back.frozenRevision {
            message = "\(source) serves again from revision \(revision) on, with all writes to \(destination)"
            message += back.pause.map { "; writes were stopped for \($0.goText)" } ?? ""
        }
        draft.status.gateways = back.gateways
        draft.status.wayBack?.state = .returned
        draft.status.wayBack?.message = message
        draft.status.wayBack?.lagRevisions = nil
        return draft.end(.rolledBack, message)
    }

    private static func end(_ state: MigrationWayBackState, _ why: String, _ draft: inout MigrationStep) -> Outcome {
        let metadata = draft.step.record.metadata
        let message =
            "\(why); \(draft.spec.sourceRef.name) does not follow any more. To return with all writes, migrate "
            + "\(draft.spec.destinationRef.name) to a new cluster; to return without them, run "
            + "\(metadata.command("migrate rollback \(metadata.name) --yes"))"
        draft.status.wayBack?.state = state
        draft.status.wayBack?.message = message
        draft.status.wayBack?.lagRevisions = nil
        if state == .broken {
            draft.step.warning("WayBackBroken", message)
        } else {
            draft.step.normal("WayBackEnded", message)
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
        if isFrozen, !draft.status.message.hasSuffix(MigrationStep.frozenNote) {
            draft.status.message += MigrationStep.frozenNote
        }
        if revision > common {
            draft.step.warning("WritesAfterCutover", "the source changed from revision \(common) to \(revision)")
        }
        return .again(after: .zero, because: "the source was checked")
    }
}
