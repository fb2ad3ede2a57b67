import Etcd
package import Hosts
package import Plans

extension FoundMember {
    /// What decisions need of it.
    package func facts(on host: String) -> FoundHome {
        var found = FoundHome(
            host: host, path: home.path, incarnation: home.place.dropFirst(2).first ?? "",
            name: home.place.last ?? "")
        (found.isRunning, found.holdsData, found.lastWrite) = (home.pid != nil, home.holdsData, home.lastWrite)
        (found.clientURL, found.peerURL) = (addresses?.client, addresses?.peer)
        found.owner = home.owner?.facts
        found.identity = identity.map { FoundHome.Identity(member: $0.member, cluster: $0.cluster) }
        found.stored = stored.map { stored in
            let entries = stored.members.map {
                FoundHome.Entry(
                    id: $0.id, name: $0.name, clientURL: $0.clientURLs.first, peerURL: $0.peerURLs.first,
                    isLearner: $0.isLearner)
            }
            return FoundHome.MemberList(members: entries, index: stored.index)
        }
        return found
    }
}

extension MemberIdentity {
    /// The same for decisions.
    package var facts: FoundHome.Owner {
        FoundHome.Owner(cluster: cluster, clusterUID: clusterUID, incarnation: incarnation, member: member)
    }
}
