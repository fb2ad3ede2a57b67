package import Model

/// What differs for a cluster that follows the source of a migration; all other rules for its members are the usual ones.
extension EtcdCluster {
    private static let lossReason: String = "DataLost"

    /// Whether most members of a standby have lost their data, so that only a refill repairs it.
    var needsRefill: Bool { status.isFollowing && status.conditions[.restored]?.reason == Self.lossReason }

    /// Whether the cluster has no data as far as its record knows, so that a migration may replace its members.
    package var isUnwritten: Bool {
        status.revision ?? 0 <= Self.unwrittenRevision && spec.provider == .local && !hasRestore
            && status.retirement == nil && status.recovery == nil
    }

    /// Whether the manifest of a destination names a field, which therefore does not follow the source.
    func keepsDeclared(_ field: String) -> Bool { isDeclaredDestination && declares(field) }

    /// The spec that the members of a standby follow.
    ///
    /// The migration owns its addresses and its history: it compacts together with the source, and frees space itself.
    var standbySpec: EtcdClusterSpec {
        var spec = spec
        (spec.learners, spec.maintenance) = (nil, nil)
        spec.tls = plannedMembers.contains(where: \.usesTLS) ? spec.tls ?? ClusterTLS() : nil
        return spec
    }

    /// Whether a member is joining or leaving.
    var isChangingMembership: Bool {
        plannedMembers.contains(where: \.isJoining) || [.remove, .retire].contains(status.action?.type)
    }

    /// Sets the phase of a standby from the one that a cluster with clients would have.
    mutating func showStandby(as observed: ClusterPhase) {
        let phase: ClusterPhase =
            switch observed {
            case .running: .standby
            case .pending, .creating: .restoring
            default: observed
            }
        // Ready is always False, but findings and retries need the time at which a problem began.
        if phase != status.phase { status.conditions.removeAll { $0.type == .ready } }
        status.phase = phase
    }

    /// Shows whether a standby needs a refill; fewer lost members are replaced by `RepairPlan`.
    mutating func noteLossOfCopy(where isDamaged: (String) -> Bool, at now: Timestamp) {
        guard status.isFollowing else { return }
        let voters = plannedMembers.filter { !$0.isJoining }.map(\.name)
        let lost = voters.filter(isDamaged)
        let isLost = (voters.count - lost.count) * 2 <= voters.count && spec.repair == .automatic && !spec.paused
        let condition = Condition(
            .restored, .false, reason: isLost ? Self.lossReason : "Following",
            message: isLost
                ? "the data of \(lost.joined(separator: ", ")) is lost or damaged" : status.restore?.message ?? "")
        status.conditions.set(condition, at: now, generation: metadata.generation)
    }

    /// Takes back what was observed of a standby, because its members are stopped or get other addresses.
    mutating func forgetObservations() {
        (status.observedTime, status.history, status.disruption) = (nil, nil, nil)
        (status.leader, status.inspections, status.alarms) = ("", [], [])
        status.conditions.removeAll { [.available, .consistent, .progressing].contains($0.type) }
        status.members = status.members.map { member in
            var member = member
            (member.phase, member.role, member.message) = (.pending, .unknown, "")
            (member.pid, member.startTime, member.servingTime, member.unhealthyTime) = (nil, nil, nil, nil)
            return member
        }
    }

    /// Ends all changes of the members, whose data is created again; they keep names, addresses and settings.
    mutating func forgetCopy() {
        status.members = plannedMembers.map { member in
            var fresh = member.joining(for: .repair)
            fresh.joiningFor = nil
            fresh.settings?.forcesRaftSnapshot = nil
            return fresh
        }
        (status.action, status.rollout, status.downgradingTo) = (nil, nil, nil)
    }
}
