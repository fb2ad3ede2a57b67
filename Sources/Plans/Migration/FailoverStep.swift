import Model

/// The steps that come before those of a failover: it checks the source, and stops the gateways if it gives that up.
///
/// While the source serves, the failover is an automatic cut-over. The look is repeated, because the source can still
/// get lost. The condition SourceServes stores the verdict.
enum FailoverStep {
    /// Returns nil if the plan of the migration may continue.
    static func prepare(_ draft: inout MigrationStep) -> Outcome? {
        let phase: MigrationPhase = draft.status.phase
        guard draft.spec.goal == .failedOver, !phase.isOver else {
            if !phase.isOver { draft.status.conditions.removeAll { $0.type == .sourceServes } }
            let left: [MigrationJobID.Kind] = [.lookAtSource, .watchSource, .stopGateways].filter {
                draft.state(of: $0) != .none
            }
            draft.forget(left)
            return nil
        }
        // An attempt to cut over ends by itself, and its hold must not be replaced.
        guard phase != .preflight, phase != .cutOver, draft.facts.hasDestination else { return nil }
        let verdict: ConditionStatus? = draft.status.conditions[.sourceServes]?.status
        if draft.spec.failoverLosesWrites, verdict != .false {
            return decide(.false, "WritesLeftBehind", "spec.failoverLosesWrites gives up the source", &draft)
        }
        if draft.facts.isSourceLeaving, verdict != .false {
            return decide(.false, "SourceLost", "the source is being deleted", &draft)
        }
        if let ready = draft.status.conditions[.ready], ready.reason == "SourceHistoryChanged", verdict != .false {
            return decide(.false, "SourceLost", ready.message, &draft)
        }
        switch verdict {
        case .true: return watch(&draft)
        case .false where phase == .seeding:
            // Without a copy, the failover has waited for the source.
            guard draft.facts.isSourceServing, !draft.facts.isSourceLeaving, draft.status.failures == 0,
                !draft.spec.failoverLosesWrites,
                MigrationPlan.failingOverEarly(draft.step.record, draft.facts) == nil
            else { return nil }
            return cutOver(&draft)
        case .false: return stopGateways(&draft)
        case .unknown, nil: return look(&draft)
        }
    }

    private static func look(_ draft: inout MigrationStep) -> Outcome {
        switch draft.state(of: .lookAtSource) {
        case .done: cutOver(&draft)
        case .failed(let failure): decide(.false, "SourceLost", "the source is given up: \(failure)", &draft)
        case .none, .underway: run(.lookAtSource, "checking whether the source serves", &draft)
        }
    }

    private static func watch(_ draft: inout MigrationStep) -> Outcome? {
        switch draft.state(of: .watchSource) {
        case .failed(let failure): return decide(.unknown, "SourceSilent", failure.description, &draft)
        case .none, .done: _ = draft.start(.watchSource)
        case .underway: break
        }
        return nil
    }

    private static func stopGateways(_ draft: inout MigrationStep) -> Outcome? {
        guard !GatewayHandover.moving(draft.step.record, among: draft.facts.gateways).isEmpty else { return nil }
        if case .done = draft.state(of: .stopGateways) { return nil }
        return run(.stopGateways, "stopping the gateways of the source", &draft)
    }

    private static func cutOver(_ draft: inout MigrationStep) -> Outcome {
        decide(.true, "SourceServes", "the source serves, so the failover is a cut-over without loss", &draft)
    }

    private static func decide(
        _ verdict: ConditionStatus, _ reason: String, _ message: String, _ draft: inout MigrationStep
    ) -> Outcome {
        draft.forget([.lookAtSource, .watchSource])
        // The failures of a cut-over must not make the failover give up recorded changes sooner.
        let failures: Int64 = min(draft.status.failures, 1)
        draft.status.failures = failures
        draft.status.message = message
        draft.set(Condition(.sourceServes, verdict, reason: reason, message: message))
        draft.step.normal(reason, message)
        return .again(after: .zero, because: "the verdict on the source is stored before its work starts")
    }

    private static func run(_ kind: MigrationJobID.Kind, _ message: String, _ draft: inout MigrationStep) -> Outcome {
        if !draft.state(of: kind).isUnderway { _ = draft.start(kind) }
        if draft.step.record.needsLeaseKeeper, !draft.facts.following.isUnderway, draft.facts.leaseKeeping == .none {
            _ = draft.start(.keepLeases)
        }
        draft.status.message = message
        return .again(after: MigrationStep.pollInterval, because: message)
    }
}
