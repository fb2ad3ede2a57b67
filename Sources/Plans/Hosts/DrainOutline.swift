package import Model

/// The moves that empty a host: a pure function of the records.
package struct DrainOutline {
    /// How many moves are listed; HTTP headers carry them.
    private static let limit = 40

    /// The moves as short lines, in the order of the clusters' names.
    package private(set) var lines: [String] = []

    /// Plans the moves.
    ///
    /// - Parameters:
    ///   - name: The name of the host that is drained.
    ///   - clusters: All clusters.
    ///   - hosts: All hosts, this one as drained.
    package init(of name: String, _ clusters: [EtcdCluster], on hosts: [HostView]) {
        var ledger = ResourceLedger(clusters)
        for var cluster in clusters where cluster.spec.provider == .local && Placement.heedsDrains(cluster) {
            var placement = Placement(for: cluster, on: ledger.hosts(hosts, for: cluster))
            var members = cluster.plannedMembers
            if placement.isLeavingLoopback, placement.nextMove(of: members)?.source == name {
                lines.append("the members of \(cluster.displayName) are first replaced on \(name), to leave loopback")
                placement = placement.afterLoopback
            }
            for leavingName in members.filter({ $0.hostName == name }).map(\.name) {
                guard let leaving = members.firstIndex(where: { $0.name == leavingName }) else { continue }
                let member = "\(leavingName) of \(cluster.displayName)"
                do throws(ChangeRefusal) {
                    let target = try placement.next(besides: placement.staying(members)).name
                    members[leaving].host = target
                    lines.append("\(member) moves to \(target)")
                } catch {
                    members.remove(at: leaving)
                    lines.append(
                        placement.pool.isEmpty
                            ? "\(member) stays: \(error.description)" : "\(member) moves to a new Pod")
                }
            }
            cluster.status.members = members
            ledger.note(cluster)
            for learner in cluster.status.learners where learner.hostName == name {
                let member = "\(learner.name) of \(cluster.displayName)"
                do throws(ChangeRefusal) {
                    lines.append("\(member) moves to \(try placement.nextForLearner(of: cluster.status).name)")
                } catch {
                    lines.append("\(member) stays: \(error.description)")
                }
            }
        }
        guard lines.count > Self.limit else { return }
        lines = lines.prefix(Self.limit) + ["\((lines.count - Self.limit).counted("more member"))"]
    }
}
