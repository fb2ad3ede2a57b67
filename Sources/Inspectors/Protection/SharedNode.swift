import Model

/// Reports a node of Kubernetes whose failure would end the quorum of a cluster.
///
/// The scheduler spreads Pods only when it places them, so members stay together after a drain.
enum SharedNode {
    /// The findings about the nodes of a cluster; one or two members survive no failure anywhere.
    static func findings(of cluster: EtcdCluster) -> [Finding] {
        let voters = cluster.status.members.filter(\.isVoter)
        guard voters.count > 2 else { return [] }
        let crowded = Dictionary(grouping: voters.filter { !$0.node.isEmpty }, by: \.node)
            .filter { (voters.count - $0.value.count) * 2 <= voters.count }
        return crowded.sorted { $0.key < $1.key }.map { node, members in
            let names = members.map(\.name)
            let mover = members.last { $0.role != .leader }?.host ?? ""
            let drain: ShellCommand = "lodestone host drain \(mover)"
            var finding = Finding(
                .quorumOnOneNode, .warning, members: names,
                "node \(node) runs \(names.count) of \(voters.count) members (\(names.joined(separator: ", "))); if it "
                    + "fails, the cluster loses its quorum",
                remedy: "When another node has room, run \(drain) to move one member.")
            finding.since = cluster.status.conditions[.placed].flatMap {
                $0.status == .false ? $0.lastTransitionTime : nil
            }
            return finding
        }
    }
}
