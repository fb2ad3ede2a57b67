package import Model

/// Decides which existing members a new record takes over: a pure function of what was found in the data directory.
///
/// This restores a cluster whose record was lost. A wrong choice would show other data to the cluster's clients, so
/// everything unclear is rejected.
package struct Adoption: Equatable, Sendable {
    /// The incarnation, which names the data directories and the backups.
    package var incarnation: String
    /// The ID of the etcd cluster in hexadecimal.
    package var clusterID: String
    /// The members with their URLs; a client URL is empty if it is unknown.
    package var members: [MemberStatus]
    /// The members that stay learners, whose homes were found.
    package var learners: [MemberStatus]
    /// The names of the members without data.
    package var missing: [String]

    /// Chooses the members.
    ///
    /// - Parameters:
    ///   - candidates: All homes of the cluster's name, in all incarnations.
    ///   - wish: The value of the annotation.
    ///   - cluster: The new record.
    /// - Throws: `AccessProblem` with the reason `AdoptionRefused` and the remedy.
    package init(of candidates: [FoundHome], _ wish: String, for cluster: EtcdCluster) throws(AccessProblem) {
        let metadata = cluster.metadata
        func refuse(_ problem: String) -> AccessProblem {
            AccessProblem(reason: "AdoptionRefused", description: "no members were adopted: \(problem)")
        }
        let used = candidates.filter(\.isUsed)
        let incarnations = Set(used.map(\.incarnation)).sorted()
        let known = incarnations.map { Self.describe($0, used) }.joined(separator: "; ")
        guard let first = incarnations.first else {
            throw refuse(
                "no members of an earlier cluster with this name exist. To create a new cluster, run "
                    + "\(metadata.command("annotate ec \(metadata.name) \(EtcdCluster.adoptionKey)-"))")
        }
        guard wish != "true" || incarnations.count == 1 else {
            throw refuse(
                "several earlier clusters had this name: \(known). Name one of them: "
                    + "\(metadata.command("adopt \(metadata.name) --incarnation \(first)"))")
        }
        let incarnation = wish == "true" ? first : wish
        guard incarnations.contains(incarnation) else {
            throw refuse("incarnation \(incarnation) does not exist. Existing incarnations: \(known)")
        }
        guard cluster.spec.restore?.migrationRef == nil else {
            throw refuse(
                "spec.restore names a migration. Run \(metadata.command("delete ec \(metadata.name)")), remove "
                    + "spec.restore from the manifest, apply it and adopt the members again")
        }
        let own = used.filter { $0.incarnation == incarnation }
        if let foreign = own.first(where: { !$0.isOwned(by: cluster) }) {
            throw refuse("\(foreign.path) belongs to \(foreign.owner?.description ?? "another cluster")")
        }
        let clusters = Set(own.compactMap(\.identity?.cluster))
        guard let clusterID = clusters.first, clusters.count == 1 else {
            throw refuse(
                clusters.isEmpty
                    ? "no write-ahead log can be read in \(own.map(\.path).joined(separator: ", "))"
                    : "the members of \(incarnation) belong to different etcd clusters: "
                        + clusters.map(\.text).sorted().joined(separator: ", "))
        }
        self.incarnation = incarnation
        self.clusterID = clusterID.text
        let all = Self.members(own, of: metadata.name)
        members = all.filter { !ClusterLearners.isName($0.name, of: metadata.name) }
        learners = all.filter { ClusterLearners.isName($0.name, of: metadata.name) && !$0.endpoint.isEmpty }
        missing = members.map(\.name).filter { name in !own.contains { $0.name == name && $0.holdsData } }
        guard !members.isEmpty else {
            throw refuse("the members of \(incarnation) were removed from their cluster")
        }
    }

    /// Notes the etcd versions with which members were found running, by name.
    ///
    /// The new record may name another version, to which they then change like the members of any cluster. A stopped
    /// member gets the newest of these versions, because an older etcd may not be able to read its data.
    package mutating func note(_ versions: [String: String]) {
        let newest = versions.values.compactMap { EtcdVersion($0) }.max()?.description ?? ""
        for index in members.indices { members[index].version = versions[members[index].name] ?? newest }
        for index in learners.indices { learners[index].version = versions[learners[index].name] ?? newest }
    }

    private static let oldest: Timestamp = Timestamp(secondsSinceEpoch: 0)

    /// The members of the cluster, from the newest member list.
    private static func members(_ own: [FoundHome], of cluster: String) -> [MemberStatus] {
        let lists = own.compactMap { one in one.stored.map { (stored: $0, time: one.lastWrite ?? oldest) } }
        let list = lists.max { ($0.stored.index, $0.time) < ($1.stored.index, $1.time) }?.stored.members ?? []
        var found = own.compactMap { candidate -> MemberStatus? in
            let entry = list.first { $0.id == candidate.identity?.member }
            // A member that was removed from the cluster keeps its home, but cannot run any more.
            guard entry != nil || list.isEmpty || candidate.identity == nil else { return nil }
            var member = status(
                candidate.name, client: candidate.clientURL ?? entry?.clientURL,
                peer: candidate.peerURL ?? entry?.peerURL)
            member?.host = candidate.host
            return member
        }
        // A planned member without data is reported as such. Members that a person added elsewhere are not planned.
        for entry in list where !own.contains(where: { $0.identity?.member == entry.id || $0.name == entry.name }) {
            guard entry.name.hasPrefix("\(cluster)-"), Int(entry.name.dropFirst(cluster.count + 1)) != nil,
                let lost = status(entry.name, client: entry.clientURL, peer: entry.peerURL)
            else { continue }
            found.append(lost)
        }
        return found.sorted { $0.name < $1.name }
    }

    private static func status(_ name: String, client: String?, peer: String?) -> MemberStatus? {
        guard let peer else { return nil }
        var status = MemberStatus()
        status.name = name
        status.endpoint = client ?? ""
        status.peerURL = peer
        return status
    }

    /// An incarnation for the choice of a person.
    package static func describe(_ incarnation: String, _ candidates: [FoundHome]) -> String {
        let own = candidates.filter { $0.incarnation == incarnation }
        let running = own.count { $0.isRunning }
        let last = own.compactMap(\.lastWrite).max().map { ", last write \($0.wholeSeconds)" } ?? ""
        return "\(incarnation) (\(own.count) \(own.count == 1 ? "member" : "members"), \(running) running\(last))"
    }
}
