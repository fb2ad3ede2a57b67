package import Model

/// What is known about a formed Local cluster when the next change to its members is decided.
package struct ClusterSituation {
    @Box package var spec: EtcdClusterSpec
    /// The generation of the desired state.
    package var generation: Int64?
    /// The stored state: names, addresses and settings of the members, and what is under way.
    @Box package var status: EtcdClusterStatus
    /// An observation that began after the last change; nil if there is none.
    @Box package var health: HealthObservation?
    /// The processes of the members, by name.
    package var processes: [String: ProcessView] = [:]
    /// The processes of the members of `spec.learners`, by name.
    package var learnerProcesses: [String: ProcessView] = [:]
    /// The names of the members whose data differs from the majority.
    package var outvoted: Set<String> = []
    /// The keys in which outvoted members differ, by name, as far as they are known.
    package var differences: [String: DataDifference] = [:]
    /// Since when members are outvoted; nil if that is unknown.
    package var outvotedTime: Timestamp?
    /// Whether voting members differ without a majority, so that nothing shows which data is right.
    package var isUndecided = false
    /// Whether all voting members were proven to hold the same data since etcd raised the alarm CORRUPT.
    package var isAlarmRefuted: Bool = false
    /// The etcd versions that are installed on the members' hosts.
    package var installed: HostVersions
    /// What is known for a change of the etcd version.
    @Box package var upgrade = UpgradeEvidence()
    /// The clients that still connect in the old way while `spec.tls` is being applied.
    package var oldClients = OldClients.quiet
    /// What decides where members run; nil if nothing about the hosts is known.
    @Box package var placement: Placement?
    /// The name and the namespace of the record, for commands in messages.
    @Box package var metadata: ObjectMeta = ObjectMeta(name: "")
    /// What the version and the options of the spec wait for in a standing rollout; nil if the members may get them.
    package var awaitedWave: String?
    package var now: Timestamp

    package init(
        spec: EtcdClusterSpec, generation: Int64? = nil, status: EtcdClusterStatus, health: HealthObservation? = nil,
        installed: HostVersions = HostVersions(), now: Timestamp
    ) {
        self.installed = installed
        (self.generation, self.now) = (generation, now)
        self.spec = spec
        self.status = status
        self.health = health
    }

    /// The members that Lodestone planned, by name.
    package var planned: [MemberStatus] {
        status.members.filter { !$0.peerURL.isEmpty }.sorted { $0.ordinal < $1.ordinal }
    }

    /// The wanted number of members.
    package var size: Int { spec.size ?? 3 }

    /// The voting members of the observation.
    package var voters: [MemberHealth] { (health?.members ?? []).filter { !$0.isLearner } }

    /// All members of the observation, with those of `spec.learners`.
    var listed: [MemberHealth] { health.map { $0.members + $0.learners } ?? [] }

    /// The name of the leader; empty if it is unknown.
    package var leader: String {
        let leader = voters.lazy.compactMap { $0.status.answer?.answer.leader }.first { $0 != .noMember }
        return voters.first { $0.id == leader }?.name ?? ""
    }

    /// Whether every voting member serves.
    package var allServe: Bool { !voters.isEmpty && voters.allSatisfy(\.isServing) }

    /// Whether a member has been running for longer than a start takes, and does not answer.
    ///
    /// A member that copied a snapshot announces itself through the raft log, and etcd accepts that only after the member
    /// has applied another entry. If no client writes and the first attempt is lost, it waits forever.
    package var needsProposal: Bool {
        (planned + status.learners.filter(\.isJoining)).contains { member in
            guard let process = processes[member.name] ?? learnerProcesses[member.name], process.pid != nil,
                let start = process.startTime
            else { return false }
            let answer = listed.first { $0.name == member.name }?.status.answer
            return answer == nil && now - start > .seconds(8)
        }
    }

    /// Names in the order in which members are disturbed: followers first, the leader last.
    package func leaderLast(_ names: [String]) -> [String] {
        let leader = leader
        return names.filter { $0 != leader } + names.filter { $0 == leader }
    }

    /// Whether a member that does not serve stays away for longer than a restart takes.
    package func isAway(_ name: String) -> Bool {
        guard let process = processes[name] else { return true }
        let member = planned.first { $0.name == name }
        var since = member?.unhealthyTime
        if process.isUnknown {
            // A host without a record is gone.
            guard let member, let host = placement?.host(of: member) else { return true }
            since = host.silentSince
        } else if process.pid == nil {
            return !process.isRestarting
        }
        return since.map { now - $0 >= MemberLimits.hang } ?? false
    }

    /// Whether the host of a member was removed, or has been silent for as long as the spec allows.
    package func hasLostHost(_ member: MemberStatus) -> Bool {
        guard let placement = placement else { return false }
        guard let host = placement.host(of: member) else { return true }
        return host.silentSince.map { now - $0 >= replacementLimit } ?? false
    }

    /// How long a host may be silent before its members are replaced.
    package var replacementLimit: Duration { (spec.placement ?? ClusterPlacement()).replaceAfter }

    /// The wait for a wave, which comes after all other work; otherwise the decision itself.
    func awaitingWave(after decision: ClusterPlan.Decision) -> ClusterPlan.Decision {
        guard decision == .done, let awaitedWave else { return decision }
        return .hold(reason: EtcdRollout.waitReason, awaitedWave)
    }

    /// The voting members, for the guard of the quorum.
    package var electorate: [QuorumGuard.Voter] {
        voters.map {
            QuorumGuard.Voter(id: $0.id ?? 0, name: $0.name, isServing: $0.isServing && !$0.lacksVote(in: status))
        }
    }

    /// The end of a message that names the voting members which do not serve; empty if all do.
    package var missing: String {
        let names = voters.filter { !$0.isServing }.map(\.name)
        return names.isEmpty ? "" : "; missing: \(names.joined(separator: ", "))"
    }
}
