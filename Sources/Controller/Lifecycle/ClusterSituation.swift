import Model

/// What is known about a formed Local cluster when the next change to its members is decided.
struct ClusterSituation {
    /// The desired state.
    var spec: EtcdClusterSpec
    /// The generation of the desired state.
    var generation: Int64?
    /// The stored state: names, addresses and settings of the members, and what is under way.
    var status: EtcdClusterStatus
    /// An observation that began after the last change; nil if there is none.
    var health: HealthObservation?
    /// The processes of the members, by name.
    var processes: [String: LocalProvider.ProcessView] = [:]
    /// The names of the members whose data differs from the majority.
    var accused: Set<String> = []
    /// Whether all voting members are accused, so that nothing shows which data is right.
    var isUndecided = false
    /// The etcd versions that are installed on the members' machines.
    var installed: MachineVersions = MachineVersions()
    /// What is known for a change of the etcd version.
    var upgrade = UpgradeEvidence()
    /// The clients that still connect in the old way while `spec.tls` is being applied.
    var oldClients = OldClients.quiet
    /// What decides where members run; nil if nothing about the machines is known.
    var placement: Placement?
    /// The name and the namespace of the record, for commands in messages.
    var metadata: ObjectMeta = ObjectMeta(name: "")
    /// The current time.
    var now: Timestamp

    /// The members that Lodestone planned, by name.
    var planned: [MemberStatus] { status.members.filter { !$0.peerURL.isEmpty }.sorted { $0.ordinal < $1.ordinal } }

    /// The wanted number of members.
    var size: Int { spec.size ?? 3 }

    /// The voting members of the observation.
    var voters: [MemberHealth] { (health?.members ?? []).filter { !$0.isLearner } }

    /// The name of the leader; empty if it is unknown.
    var leader: String {
        let leader = voters.lazy.compactMap { $0.status.answer?.answer.leader }.first { $0 != 0 }
        return voters.first { $0.id == leader }?.name ?? ""
    }

    /// Whether every voting member serves.
    var allServe: Bool { !voters.isEmpty && voters.allSatisfy(\.isServing) }

    /// Whether a member has been running for longer than a start takes, and does not answer.
    ///
    /// A member that copied a snapshot announces itself through the raft log, and etcd accepts that only after the member
    /// has applied another entry. If no client writes and the first attempt is lost, it waits forever.
    var needsProposal: Bool {
        planned.contains { member in
            guard let process = processes[member.name], process.pid != nil, let start = process.startTime else {
                return false
            }
            let answer = health?.members.first { $0.name == member.name }?.status.answer
            return answer == nil && now - start > .seconds(8)
        }
    }

    /// Names in the order in which members are disturbed: followers first, the leader last.
    func leaderLast(_ names: [String]) -> [String] {
        let leader = leader
        return names.filter { $0 != leader } + names.filter { $0 == leader }
    }
}

extension MemberStatus {
    /// The number at the end of the name, by which members are ordered: `orders-10` comes after `orders-9`.
    var ordinal: Int { name.split(separator: "-").last.flatMap { Int($0) } ?? .max }

    /// Whether the process may run: a member that the cluster does not know yet must not be started.
    var mayRun: Bool { !isJoining || !id.isEmpty }

    /// The member as it was planned, without anything that was observed.
    func joining(for cause: ClusterAction.Cause) -> MemberStatus {
        var fresh = MemberStatus()
        (fresh.name, fresh.host) = (name, host)
        (fresh.endpoint, fresh.peerURL, fresh.otherPeerURL) = (endpoint, peerURL, otherPeerURL)
        fresh.settings = settings
        fresh.joiningFor = cause
        return fresh
    }
}
