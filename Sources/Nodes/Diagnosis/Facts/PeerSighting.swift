package import Etcd
package import Model

/// What one address of a cluster has answered.
package struct PeerSighting: Sendable, Equatable {
    /// The member as it describes itself, or else as it was expected.
    package var member: EtcdMember
    /// Nil if no etcd has answered.
    package var cluster: ClusterID?
    /// Its own list of members.
    package var members: [EtcdMember] = []
    package var revision: Int64?
    /// The URL at which it has confirmed a read with a majority; nil if it has not.
    package var servingURL: String?
    package var isLeader: Bool = false
    /// The version of a member that serves and shows its status.
    package var version: EtcdVersion?
    /// The size of its database's file; 0 if it is unknown.
    package var databaseSize: Int64 = 0
    package var alarms: [String] = []
    /// Why TLS has failed; such a member is alive, and may serve.
    package var distrust: String?
    /// Why its peer port has not answered.
    package var peerPortFailure: String?
    /// The client URL that has taken no connection, although its peer port answers; it may then serve all the same.
    package var closedClientURL: String?
    /// Whether its peer port has ended a connection without an answer, as with another scheme or authority.
    package var isPeerPortOpen: Bool = false
    /// Whether its peer port has shown a certificate that this node does not accept.
    package var hasUntrustedPeerPort: Bool = false
    /// How far its clock is ahead of this machine's.
    package var clockOffset: Duration?
    /// Whether it refuses a client that names no user.
    package var demandsUser: Bool = false
    /// The words with which it has refused the user that was named.
    package var refusedLogin: String?
    /// Whether the member of this node answers only at the URLs at which it listens, and not at the advertised ones.
    package var isOnlyLocal: Bool = false
    /// Whether the member of this node answers at the peer URL that the list of members has for it.
    package var isAtListedPeerURL: Bool = false
    /// Whether only saved files of nodes name its addresses, which therefore get no password.
    package var isUnproven: Bool = false

    package init(
        member: EtcdMember, cluster: ClusterID? = nil, members: [EtcdMember] = [], revision: Int64? = nil,
        servingURL: String? = nil, distrust: String? = nil
    ) {
        self.member = member
        self.cluster = cluster
        self.members = members
        self.revision = revision
        self.servingURL = servingURL
        self.distrust = distrust
    }

    /// Whether a program is known to run there.
    var isAlive: Bool { cluster != nil || distrust != nil || isPeerPortOpen }
    package var serves: Bool { servingURL != nil }

    package func lists(_ other: EtcdMember) -> Bool { members.contains(where: other.matches) }
}

/// The members of one cluster that serve.
package struct ServingGroup: Sendable, Equatable {
    package let cluster: ClusterID
    package private(set) var sightings: [PeerSighting]

    /// Sorts the serving members by cluster; one that has started empty can have the ID of a cluster that it does not list.
    package static func all(among sightings: [PeerSighting]) -> [ServingGroup] {
        var groups: [ServingGroup] = []
        for seen in sightings where seen.serves {
            let index: Int? = groups.firstIndex { group in
                group.cluster == seen.cluster
                    && group.sightings.contains { $0.lists(seen.member) && seen.lists($0.member) }
            }
            if let index {
                groups[index].sightings.append(seen)
            } else {
                groups.append(ServingGroup(cluster: seen.cluster ?? 0, sightings: [seen]))
            }
        }
        return groups
    }

    /// The list of members, also those that do not serve.
    package var members: [EtcdMember] { (sightings.first(where: \.isLeader) ?? sightings[0]).members }
    /// Whether a majority stays during the restart of a serving member; one or two members never keep it, so they may restart.
    var toleratesRestart: Bool {
        let voters: Int = members.count { !$0.isLearner }
        return voters < 3 || (sightings.count - 1) * 2 > voters
    }
    package var revision: Int64? { sightings.compactMap(\.revision).max() }
    var databaseSize: Int64 { sightings.map(\.databaseSize).max() ?? 0 }
    package var names: [String] { sightings.map(\.member.label) }
    package var urls: [String] { sightings.compactMap(\.servingURL) }

    /// The members whose listed peer URLs a new member could not use, and that answer at others.
    package var hidden: [EtcdMember] {
        sightings.filter { !$0.member.foundAt.isEmpty && $0.peerPortFailure == nil }.map(\.member)
    }

    package func lists(_ member: EtcdMember) -> Bool { members.contains(where: member.matches) }
    package func isServed(by member: EtcdMember) -> Bool { sightings.contains { $0.member.matches(member) } }
}
