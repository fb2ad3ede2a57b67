package import Model

/// What is done to the processes, data and ports of a Local cluster's members.
///
/// No member is started, stopped or quarantined in another way. Each effect uses the members and settings of the record
/// for which it is performed, and can run twice without harm.
package indirect enum MemberEffect: Equatable, Sendable {
    // MARK: Starting

    /// Starts every member that may run and does not, on all hosts that answer; one that joins gets these peers.
    ///
    /// A member that cannot be started does not stop the others from starting.
    case run(joining: [MemberPeer] = [])
    /// Like ``run(joining:)``, but each member listens only at its private client URL and does not compact by itself.
    case runFenced([String: String])
    /// Stops a member and starts it with its stored settings; it may first write its stacks to its log.
    case restart(MemberStatus, capturingStack: Bool = false)
    /// Observes the members of a paused cluster without starting any.
    case leaveAlone

    // MARK: Stopping

    /// Stops all members at once, and fails if a host does not answer; that of a learner counts only for a deletion.
    ///
    /// A process that takes longer than `grace` is killed: a leader tries for seconds to hand over to members that also
    /// stop.
    case stop(grace: Duration = MemberEffect.stopGrace)
    /// Stops the members on all hosts that answer.
    case stopReachable
    /// Stops one member if its host answers.
    case stopMember(MemberStatus)

    // MARK: Data

    /// Stops a member that has left its cluster, and quarantines its data.
    ///
    /// If its host does not answer, this is done when it returns. A repair fails then, because the successor has the same
    /// name and needs the same home.
    case retire(MemberStatus, for: ClusterAction.Cause, reason: String)
    /// Stops a member that was replaced while its host was away, quarantines its data and retires its ports.
    case retireFormer(FormerMember)
    /// Stops the members and quarantines their data, which is only a copy, so that they can be created again.
    case quarantineData(reason: String, isComplete: Bool)
    /// Stops the members of earlier incarnations on all hosts that answer, and quarantines their data.
    case quarantineFormerData
    /// Quarantines or deletes the data of a deleted cluster, by its deletion policy, and gives up its ports.
    case disposeOfData
    /// Quarantines the data of stopped members whose record gets new ones, and gives up their ports.
    case giveUpMembers(reason: String)
    /// Makes the record the owner of the homes that it adopts.
    ///
    /// Members with TLS are stopped first: the record that was lost had their authority, so all of them need
    /// certificates of a new one.
    case handOver
    /// Moves the homes of the deleted cluster with this uid from quarantine to their former places.
    case takeBack(from: String)
    /// Removes the staged snapshot from all hosts that answer.
    case removeStaging

    // MARK: Ports

    /// Reserves the ports and the limits that the record names, so that no other cluster gets them.
    case reserve
    /// Releases the ports of private client URLs; a host that does not answer reserves its own until its next start.
    case releaseFence([String: String])
    /// Retires the ports of a member that has left; never fails, they then stay reserved until the next start.
    case retirePorts(MemberStatus)
    /// Releases the port of the peer URL that a member no longer uses; never fails either.
    case releaseOtherPeerURL(MemberStatus)

    /// How long a member may take to stop before it is killed; etcd flushes its data and hands over leadership in this
    /// time.
    package static let stopGrace: Duration = .seconds(15)
}

/// A member in the list that another one gets at its first start.
package struct MemberPeer: Equatable, Sendable {
    package var name: String
    package var url: String

    package init(name: String, url: String) { (self.name, self.url) = (name, url) }
}

/// A member whose home is on a host where the record of its cluster no longer has it.
package struct FormerMember: Equatable, Sendable {
    package var name: String
    package var incarnation: String
    package var host: String
    package var ports: [Int]

    /// Whether a home on a host is one of the cluster, whose record has no such member there.
    package static func isUnrecorded(_ owner: FoundHome.Owner, in cluster: EtcdCluster, on host: String) -> Bool {
        guard owner.clusterUID == cluster.metadata.uid else { return false }
        return owner.incarnation != cluster.status.incarnation
            || !cluster.hostedMembers.contains { $0.name == owner.member && $0.host == host }
    }

    /// The member of a home if it may be retired; everything else belongs to a person.
    ///
    /// Its ID must be missing in the list that a quorum has confirmed, or the cluster must have been created again since.
    package init?(_ home: FoundHome, of cluster: EtcdCluster, among list: ConfirmedMembers, ports: [Int] = []) {
        guard let owner = home.owner, Self.isUnrecorded(owner, in: cluster, on: home.host), let identity = home.identity
        else { return nil }
        let isOwn = identity.cluster == cluster.status.knownClusterID
        let isListed = list.members.contains { $0.id == identity.member }
        guard isOwn ? !isListed : owner.incarnation != cluster.status.incarnation else { return nil }
        (name, incarnation, host, self.ports) = (owner.member, owner.incarnation, home.host, ports)
    }

    /// Why it is retired.
    package var reason: String { "\(name) was replaced while machine \(host) was away" }
}
