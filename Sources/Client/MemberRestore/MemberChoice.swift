import Etcd
import Model

/// Decides which members a restored cluster has, which one this machine is, and at which revision they start.
enum MemberChoice {
    /// Reads members in the form of etcd's `--initial-cluster`; a name is repeated for each further URL.
    static func members(listed entries: [String]) throws(CommandFailure) -> [EtcdMember] {
        var urls: [String: [String]] = [:]
        for entry in entries {
            let parts = entry.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, isPeerURL(parts[1]) else {
                throw CommandFailure("--initial-cluster: \"\(entry)\" is not valid; use NAME=https://HOST:PORT")
            }
            guard !urls.values.joined().contains(parts[1]) else {
                throw CommandFailure("--initial-cluster: \(parts[1]) is listed twice")
            }
            urls[parts[0], default: []].append(parts[1])
        }
        return urls.sorted { $0.key < $1.key }.map {
            EtcdMember(id: 0, name: $0.key, peerURLs: $0.value, clientURLs: [])
        }
    }

    /// etcd's rule (`types.NewURLs`): a known scheme, a host and a port, and no path.
    private static func isPeerURL(_ text: String) -> Bool {
        let parts = text.split(separator: "://")
        guard parts.count == 2, ["http", "https", "unix", "unixs"].contains(parts[0]) else { return false }
        let address = parts[1].split(separator: ":")
        return address.count > 1 && address.last.flatMap { UInt16($0) } != nil
            && !parts[1].contains { $0 == "/" || $0.isWhitespace }
    }

    /// The voting members of a record; none if the controller has not seen the name and the peer URL of each.
    static func members(of record: EtcdCluster) -> [EtcdMember] {
        let voters = record.status.members.filter(\.isVoter)
        // A member whose name is unknown is listed with its address.
        guard voters.allSatisfy({ !$0.id.isEmpty && !$0.peerURL.isEmpty && !$0.name.isEmpty && !$0.name.contains(":") })
        else { return [] }
        return voters.map { EtcdMember(id: 0, name: $0.name, peerURLs: [$0.peerURL], clientURLs: []) }
    }

    /// The members of the record, else the voting members in the backup.
    ///
    /// A record has one peer URL of each member, so further ones come from the backup.
    static func members(recorded: [EtcdMember], stored: [EtcdMember]) throws(CommandFailure) -> [EtcdMember] {
        let voters = stored.filter { !$0.isLearner }
        guard recorded.isEmpty else {
            return recorded.map { own in
                voters.first { $0.name == own.name && Set($0.peerURLs).isSuperset(of: own.peerURLs) } ?? own
            }
        }
        let names = Set(voters.map(\.name))
        guard !voters.isEmpty, names.count == voters.count, !names.contains("") else {
            throw CommandFailure(
                "the backup does not have one name for each member (\(list(voters))); name the members with "
                    + "--initial-cluster")
        }
        return voters
    }

    /// The member of this machine: the named one, the only one, or the one with the machine's name.
    static func own(_ name: String?, among members: [EtcdMember], host: String) throws(CommandFailure) -> String {
        let names = members.map(\.name)
        if name == nil, names.count == 1 { return names[0] }
        if let found = names.first(where: { $0 == name ?? host }) { return found }
        let start = name.map { "\"\($0)\" is no member" } ?? "the member of this machine is unknown"
        throw CommandFailure("\(start); name one of \(names.sorted().joined(separator: ", ")) with --member")
    }

    /// By how much the revision is raised, for a cluster that clients reach at the endpoints that they know.
    static func bump(from revision: Int64, highest: Int64, wish: Int?) -> Int64 {
        RevisionRaise(
            mayBeBehind: true, keepsEndpoints: true, isKubernetes: false, knownGap: highest - revision,
            wish: wish.map { Int64($0) }
        ).amount ?? 0
    }

    /// The raise with which other members were restored, if they already run and wait for this one.
    ///
    /// Their revisions are the highest known ones by now, so the usual rule would raise this member once more.
    static func bump(
        joining record: EtcdCluster, as member: String, from revision: Int64, upTo limit: Int64, id: (Int64) -> UInt64
    ) -> Int64? {
        stride(from: RevisionRaise.usual, through: limit, by: Int64.Stride(RevisionRaise.usual)).first { bump in
            let seen = record.status.members.filter { $0.revision ?? 0 >= revision + bump }.map(\.name)
            return !seen.isEmpty && !seen.contains(member) && record.status.incarnation == String(id(bump), radix: 16)
        }
    }

    /// Members in the form of etcd's `--initial-cluster`.
    static func list(_ members: [EtcdMember]) -> String {
        members.flatMap { member in member.peerURLs.map { "\(member.name)=\($0)" } }.sorted().joined(separator: ",")
    }
}
