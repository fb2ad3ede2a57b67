package import Model

/// Decides the next change to the members of a formed Local cluster: a pure function of its situation.
///
/// The order of the steps is fixed, and each pass makes at most one change. A change that was begun comes before a
/// repair, and a repair before everything that the spec asks for. What a missing member or a person holds up does not
/// hold up the steps that are safe meanwhile.
///
/// A member that loses its files during a change of settings is repaired as usual, and the change continues, unless the
/// change moves its data.
///
/// Before an upgrade to 3.6 or 3.7, each member restarts once more to write a raft snapshot.
package struct ClusterPlan {
    package indirect enum Decision: Equatable {
        /// The members match the spec.
        case done
        /// Plan the name and the addresses of another member, which then joins.
        case extend(because: String)
        /// Give the cluster TLS, so that a member can run on another host.
        case requireTLS(because: String)
        /// Store new settings for a member; the next decision is its restart.
        case configure(String, MemberSettings, for: ClusterAction.Cause)
        /// Keep the new settings of a member, which serves with them.
        case accept(String)
        /// Give a member its former settings back, and make no further change for this generation of the spec.
        case revert(String, reason: String, String)
        /// Take a step of a change of settings that concerns no single member.
        case rollout(RolloutStep)
        /// Note something about a member of `spec.learners`.
        case learner(LearnerStep)
        /// Change a member.
        case act(ClusterAction)
        /// End the operation that a user requested.
        case complete(ClusterOperation.State, String)
        /// End the maintenance: early if there is a reason.
        case endMaintenance(reason: String, String)
        /// Wait: the change continues without a person.
        case wait(reason: String, String)
        /// Wait for something outside the cluster, which can take days.
        case hold(reason: String, String)
        /// The change cannot continue until a person acts.
        case stop(reason: String, String)

        /// Whether the change cannot continue until a missing member or host returns or a person acts, which may be
        /// never.
        var isBlocked: Bool {
            switch self {
            case .stop, .hold, .wait(reason: "MembersMissing", _): true
            default: false
            }
        }
    }

    let situation: ClusterSituation

    private var members: MembershipPlan { MembershipPlan(situation: situation) }
    private var moves: MovePlan { MovePlan(situation: situation) }
    private var repair: RepairPlan { RepairPlan(situation: situation) }
    private var rollout: RolloutPlan { RolloutPlan(situation: situation) }
    private var encryption: EncryptionPlan { EncryptionPlan(situation: situation) }
    private var operation: OperationPlan { OperationPlan(situation: situation) }
    private var space: SpacePlan { SpacePlan(situation: situation) }
    private var maintenance: MaintenancePlan { MaintenancePlan(situation: situation) }

    package init(situation: ClusterSituation) { self.situation = situation }

    package func next() -> Decision { LearnerPlan(situation: situation).next(besides: nextForVoters()) }

    private func nextForVoters() -> Decision {
        guard situation.spec.provider == .local else { return care }
        guard situation.health != nil else { return .wait(reason: "NotObserved", "the members are being observed") }
        if let resumption = UpgradePlan(situation: situation).resumption { return resumption }
        guard situation.voters.contains(where: \.isServing) else {
            return rollout.undoing ?? repair.withoutQuorum
        }
        if let urgent = frozen ?? moves.departure ?? operation.strayRemoval { return urgent }
        let steps: [Decision?] = [
            members.retirement, moves.replacement, members.arrival ?? members.addition, rollout.restart ?? repair.next,
            members.vacancy,
        ]
        let changes = steps.compactMap(\.self)
        // A change that is blocked does not hold up those of other members.
        if let change = changes.first(where: { !$0.isBlocked }) { return operation.step(before: change) ?? change }
        if let blocked = changes.first { return bypass(of: blocked) }
        if let reopening = repair.reopening, situation.status.operation?.state != .running { return reopening }
        let wish =
            GrowthPlan(situation: situation).next ?? operation.next ?? members.resize ?? moves.relocation
            ?? rollout.unfitQuota ?? rollout.unfitLimits ?? encryption.correction ?? rollout.next
        // A wish that waits for a person does not hold up the maintenance.
        let upkeep = wish?.isBlocked ?? false ? maintenance.next : nil
        if let work = space.relief(before: wish) ?? upkeep ?? encryption.preparation(for: wish) ?? wish { return work }
        return maintenance.next ?? encryption.next ?? space.needsQuota ?? members.intrusion ?? .done
    }

    /// What is done while a change is blocked; the change itself if there is nothing.
    ///
    /// Freeing space and the operations of users need only the quorum that serves, and both check it before they take
    /// a member away. A smaller `spec.size` is carried out, because the missing member leaves first. Maintenance is
    /// done if all members in the list serve. Everything else waits: etcd adds no member while a voting one is away, a
    /// new member could copy wrong data, and new settings restart members that the quorum needs.
    ///
    /// No learner copies its snapshot meanwhile, because `arrival` waits for it without being blocked. A
    /// defragmentation would wait for the copy, and its member would answer nothing.
    private func bypass(of change: Decision) -> Decision {
        let isTooLarge = situation.planned.count > situation.size && !situation.planned.contains(where: \.isJoining)
        let size = isTooLarge ? members.resize : nil
        return space.relief(before: change) ?? operation.next ?? size ?? maintenance.next ?? change
    }

    /// The next decision for a cluster that runs elsewhere: its databases are maintained, and nothing else is changed.
    private var care: Decision {
        guard situation.voters.contains(where: \.isServing) else {
            return situation.status.operation?.state == .running
                ? .wait(reason: "NoQuorum", "the members are not changed while no quorum serves") : .done
        }
        return frozen ?? space.next ?? operation.next ?? maintenance.next ?? space.needsQuota ?? .done
    }

    /// A migration's cut-over must stay short, so nothing else happens meanwhile.
    ///
    /// A freeze that no migration here has made ends when a user asks for it.
    private var frozen: Decision? {
        guard let health = situation.health, !health.freezes.isEmpty else { return nil }
        guard let known = health.knownFreezes, let left = health.freezes.subtracting(known).min() else {
            return .wait(reason: "Frozen", "a migration has frozen the cluster")
        }
        guard let operation = situation.status.operation, operation.state == .running, operation.type == .disarm else {
            // The finding on the freeze says how it ends, and when it must not.
            return .wait(reason: "Frozen", "a migration that has no record here has frozen the cluster")
        }
        return .act(
            ClusterAction(
                .disarm, id: left.text, for: .operation,
                because: "a user requested the end of a freeze whose migration has no record here"))
    }
}
