import Etcd
import Model

/// What one address of a cluster has answered.
struct PeerSighting: Sendable, Equatable {
    /// The member as it describes itself, or else as it was expected.
    var member: EtcdMember
    /// Nil if no etcd has answered.
    var cluster: ClusterID?
    /// Its own list of members.
    var members: [EtcdMember] = []
    var revision: Int64?
    /// The URL at which it has confirmed a read with a majority; nil if it has not.
    var servingURL: String?
    var isLeader: Bool = false
    var alarms: [String] = []
    /// Why TLS has failed; such a member is alive, and may serve.
    var distrust: String?

    var serves: Bool { servingURL != nil }

    func lists(_ other: EtcdMember) -> Bool { members.contains(where: other.hasAddress) }
}

extension EtcdMember {
    /// The name; for a member that has never started, its ID or its address.
    var label: String { !name.isEmpty ? name.inert : id != 0 ? id.text : (clientURLs + peerURLs).first ?? "" }

    /// Whether two members are at one address; client URLs count only if a peer URL is unknown.
    func hasAddress(of other: EtcdMember) -> Bool {
        let urls: KeyPath<EtcdMember, [String]> = peerURLs.isEmpty || other.peerURLs.isEmpty ? \.clientURLs : \.peerURLs
        return !Set(ImportPlan.urls(self[keyPath: urls])).isDisjoint(with: ImportPlan.urls(other[keyPath: urls]))
    }
}

/// The members of one cluster that serve.
struct ServingGroup: Sendable, Equatable {
    let cluster: ClusterID
    private(set) var sightings: [PeerSighting]

    /// Sorts the serving members by cluster; one that has started empty can have the ID of a cluster that it does not list.
    static func all(among sightings: [PeerSighting]) -> [ServingGroup] {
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
    var members: [EtcdMember] { (sightings.first(where: \.isLeader) ?? sightings[0]).members }
    var revision: Int64? { sightings.compactMap(\.revision).max() }
    var names: [String] { sightings.map(\.member.label) }
    var urls: [String] { sightings.compactMap(\.servingURL) }

    func lists(_ member: EtcdMember) -> Bool { members.contains(where: member.hasAddress) }
    func isServed(by member: EtcdMember) -> Bool { sightings.contains { $0.member.hasAddress(of: member) } }
}
