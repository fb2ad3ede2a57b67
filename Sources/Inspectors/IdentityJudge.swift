import Model

/// Judges the cluster IDs that members and endpoints answered with.
struct IdentityJudge {
    private let observation: HealthObservation
    private let remedies: Remedies

    init(_ observation: HealthObservation, _ remedies: Remedies) {
        self.observation = observation
        self.remedies = remedies
    }

    var findings: [Finding] {
        if observation.isUndecided { return [undecided] }
        guard let own = observation.clusterID else { return [] }
        if let expected = observation.expectedClusterID, own != expected { return [replaced(expected, by: own)] }
        return [separate ?? foreign(to: own), unplanned, unused].compactMap(\.self)
    }

    private var separate: Finding? {
        guard let first = observation.separateEndpoints.first else { return nil }
        let others: [String] = Array(observation.separateEndpoints.dropFirst())
        return Finding(
            .differentClusters, .critical,
            "the endpoints are separate clusters with the same ID: \(first) is not in one cluster with \(others.listed); "
                + "a write to one does not reach the others",
            remedy: remedies.joinSeparate(observation.separateEndpoints))
    }

    private var unused: Finding? {
        guard !observation.unusedEndpoints.isEmpty, !observation.areEndpointsOutdated else { return nil }
        // A former member that returns has no quorum, so it answers no client either.
        if let cluster = remedies.cluster, cluster.awaitsNodes(beside: observation.members.count) {
            return Finding(
                .endpointsOutdated, .warning,
                "the nodes at \(observation.unusedEndpoints.listed) have not joined since the recovery; they are off, or run with the former data",
                remedy:
                    "Run \(cluster.nodeRecovery) as root on each of them. If they are lost: \(remedies.correctEndpoints)"
            )
        }
        return Finding(
            .endpointsOutdated, .info,
            "not checked, because nothing answers there and no member has that URL: \(observation.unusedEndpoints.listed)",
            remedy: remedies.correctEndpoints)
    }

    /// The finding for voting members of a Local cluster that the controller does not run.
    ///
    /// One that does not serve has a finding of its own.
    private var unplanned: Finding? {
        let voters = observation.members.filter { !$0.isLearner }
        let names = voters.filter { $0.isServing && remedies.removeStrays(among: [$0.name]) != nil }.map(\.name)
        return remedies.removeStrays(among: names).map { removal in
            Finding(
                .unplannedMembers, .warning, members: names,
                "the cluster has members that were added by hand: \(voters.count) members vote, but the controller neither restarts nor repairs \(names.listed)",
                remedy: removal)
        }
    }

    /// The finding if the endpoints belong to several clusters and the record's cluster is not known to be one of them.
    private var undecided: Finding {
        let ids = observation.clusterIDs.union(observation.strangers.map(\.clusterID)).sorted()
        return Finding(
            .differentClusters, .critical,
            "the endpoints belong to \(ids.count) different clusters: \(ids.map(\.text).listed)",
            remedy: "\(remedies.correctEndpoints) \(Remedies.emptyStart)")
    }

    private func isFormer(_ id: ClusterID?) -> Bool {
        remedies.cluster?.formerClusterIDs.contains { $0 == id?.text } ?? false
    }

    private func replaced(_ expected: ClusterID, by found: ClusterID) -> Finding {
        let (own, other) = (expected.text, found.text)
        if isFormer(found), let nodes = remedies.nodes {
            return Finding(
                .clusterReplaced, .critical,
                "the former cluster \(other) answers, and gets no backups; this record is for cluster \(own)",
                remedy:
                    "Start the members of cluster \(own), and stop the others. \(nodes.bringBack(observation.members.map(\.name)))"
            )
        }
        let recovered: Remedy = remedies.nodes?.followRecovery ?? Remedy()
        return Finding(
            .clusterReplaced, .critical,
            "another cluster answers: the members belong to cluster \(other); this record is for cluster \(own)",
            remedy:
                "\(recovered)\(remedies.correctEndpoints) If the cluster was created again, set the record's annotation "
                + "\(EtcdCluster.acceptedClusterID) to \"\(other)\".")
    }

    /// The finding if a recovery has made one of the clusters from the other; it names the nodes with the former one.
    private func afterRecovery(_ own: ClusterID, foreign: [MemberHealth], _ ids: [ClusterID]) -> Finding? {
        guard let nodes = remedies.nodes else { return nil }
        let others: [String] =
            foreign.map(\.name)
            + observation.strangers.filter { $0.clusterID != own }.map {
                $0.member.isEmpty ? $0.endpoint : "\($0.member) (\($0.endpoint))"
            }
        let clusters: String = Set(ids).sorted().map(\.text).listed
        func run(_ names: [String]) -> String { "\(names.listed) \(names.count == 1 ? "runs" : "run")" }
        if ids.allSatisfy(isFormer) {
            return Finding(
                .differentClusters, .critical, members: foreign.map(\.name),
                "\(run(others)) the former cluster \(clusters); this record is for cluster \(own)",
                remedy: nodes.unite(others))
        }
        guard ids.allSatisfy(observation.restoredClusterIDs.contains), let follow = nodes.followRecovered(others)
        else { return nil }
        let former: [String] = observation.members.filter { $0.status.answer?.answer.clusterID == own }.map(\.name)
        guard !former.isEmpty else {
            return Finding(
                .differentClusters, .critical, members: foreign.map(\.name),
                "\(run(others)) the recovered cluster \(clusters), which has no backups yet; this record is still for cluster \(own)",
                remedy: follow)
        }
        return Finding(
            .differentClusters, .critical, members: former,
            "\(run(former)) the former cluster \(own), which this record is still for; \(run(others)) the recovered cluster \(clusters)",
            remedy: nodes.unite(former))
    }

    /// The finding for members and endpoints of another cluster: clients that use them read and write elsewhere.
    private func foreign(to own: ClusterID) -> Finding? {
        let members = observation.members.filter { observation.isForeign($0) }
        let places =
            members.map { ($0.name, $0.status.answer?.answer.clusterID) }
            + observation.strangers.filter { $0.clusterID != own }.map { ($0.endpoint, $0.clusterID) }
        guard !places.isEmpty else { return nil }
        let found = places.map { "\($0) belongs to cluster \($1?.text ?? "?")" }.listed
        if let finding = afterRecovery(own, foreign: members, places.compactMap(\.1)) { return finding }
        let repair: Remedy =
            remedies.nodes.flatMap { $0.areKnown ? " \($0.bringBack(places.map(\.0)))" : nil } ?? Remedy()
        // If no member of the record's cluster answers, the cluster may have been created again.
        let isGone = !observation.clusterIDs.contains(own)
        let acceptance =
            isGone
            ? " If the cluster was created again, set the record's annotation \(EtcdCluster.acceptedClusterID) to the "
                + "new cluster ID."
            : ""
        return Finding(
            .differentClusters, .critical, members: members.map(\.name),
            "\(found); this record is for cluster \(own)",
            remedy: "\(remedies.correctEndpoints) \(Remedies.emptyStart)\(repair)\(acceptance)")
    }
}

extension HealthObservation {
    /// Whether the answers come from several clusters and the record's own cluster ID is unknown.
    var isUndecided: Bool {
        clusterID == nil && !clusterIDs.isEmpty || expectedClusterID == nil && !strangers.isEmpty
    }
}
