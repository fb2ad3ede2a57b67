package import Etcd
package import Model

/// Reads the members that a user or a record names for a restore, and decides at which revision they start.
package enum MemberChoice {
    /// Reads members in the form of etcd's `--initial-cluster`; a name is repeated for each further URL.
    package static func members(listed entries: [String]) throws(NodeFailure) -> [EtcdMember] {
        var urls: [String: [String]] = [:]
        for entry in entries {
            let parts = entry.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, isPeerURL(parts[1]) else {
                throw NodeFailure("--initial-cluster: \"\(entry)\" is not valid; use NAME=https://HOST:PORT")
            }
            guard !urls.values.joined().contains(parts[1]) else {
                throw NodeFailure("--initial-cluster: \(parts[1]) is listed twice")
            }
            urls[parts[0], default: []].append(parts[1])
        }
        return urls.sorted { $0.key < $1.key }.map {
            EtcdMember(id: 0, name: $0.key, peerURLs: $0.value, clientURLs: [])
        }
    }

    /// etcd's rule (`types.NewURLs`): a known scheme, a host and a port, and no path.
    private static func isPeerURL(_ text: String) -> Bool {
        guard let url = ServerURL(text), url.port != nil, !text.hasSuffix("/") else { return false }
        return ["http", "https", "unix", "unixs"].contains(url.scheme)
    }

    /// The IDs and names of the voting members of a record; none if the controller has not seen both for each.
    package static func voters(of record: EtcdCluster) -> [EtcdMember] {
        let voters: [EtcdMember] = record.status.members.filter(\.isVoter).map {
            EtcdMember(id: $0.knownID ?? .noMember, name: $0.name)
        }
        // A member whose name is unknown is listed with its address.
        return voters.allSatisfy { $0.id != .noMember && !$0.name.contains(":") } ? voters : []
    }

    /// The member of this machine: the named one, the only one, or the one with the machine's name.
    package static func own(_ name: String?, among names: [String], host: String) throws(NodeFailure) -> String {
        if name == nil, names.count == 1 { return names[0] }
        if let found = names.first(where: { $0 == name ?? host }) { return found }
        let start = name.map { "\"\($0)\" is no member" } ?? "the member of this machine is unknown"
        throw NodeFailure(
            "\(start); name one of \(names.sorted().joined(separator: ", ")) with --member, or other members with "
                + "--initial-cluster")
    }

    /// By how much the revision is raised, for a cluster that clients reach at the endpoints that they know.
    package static func bump(from revision: Int64, highest: Int64, wish: Int?) -> Int64 {
        RevisionRaise(
            mayBeBehind: true, keepsEndpoints: true, isKubernetes: false, knownGap: highest - revision,
            wish: wish.map { Int64($0) }
        ).amount ?? 0
    }

    /// The raise with which other members were restored, if they already run and wait for this one.
    ///
    /// Their revisions are the highest known ones by now, so the usual rule would raise this member once more.
    package static func bump(
        joining record: EtcdCluster, as member: String, from revision: Int64, upTo limit: Int64,
        id: (Int64) -> ClusterID
    ) -> Int64? {
        let members = record.status.members
        guard let own = members.first(where: { $0.name == member }) else { return nil }
        return stride(from: RevisionRaise.usual, through: limit, by: Int64.Stride(RevisionRaise.usual)).first { bump in
            // A member that has run in that cluster is restored again, with a higher revision.
            !RevisionOrder(of: own.revision, to: revision + bump).hasReached
                && record.status.incarnation == id(bump).text
                && members.contains {
                    $0.phase != .unreachable && RevisionOrder(of: $0.revision, to: revision + bump).hasReached
                }
        }
    }

    /// Members in the form of etcd's `--initial-cluster`.
    package static func list(_ members: [EtcdMember]) -> String {
        members.flatMap { member in member.peerURLs.map { "\(member.name)=\($0)" } }.sorted().joined(separator: ",")
    }
}
