package import Model

/// The hosts that gave no answer, and may have the members of an earlier cluster with the name of a new one.
///
/// An empty cluster would take the clients of those members, and in a pool it would share their Service. A machine that
/// fell silent while the records listed all its members delays nothing, and a person gives a host up by draining it.
package struct UnheardHosts {
    private let hosts: [HostView]

    /// Chooses the hosts that matter to a cluster without members, among those whose names are in `silent`.
    package init(for cluster: EtcdCluster, _ placement: Placement, silent: [String]) {
        // A restore is not empty, and is how a cluster returns after its machines were lost.
        let awaitsMachines = placement.pool.isEmpty && cluster.spec.restore == nil && !cluster.isDrill
        hosts = placement.hosts.filter { host in
            guard silent.contains(host.name), host.mayHideMembers, !host.isDrained else { return false }
            return host.pod != nil
                || awaitsMachines && placement.selector.allSatisfy { host.labels[$0.key] == $0.value }
        }
    }

    /// Whether one of them is a Pod.
    package var includesPod: Bool { hosts.contains { $0.pod != nil } }

    /// Checks that there is none.
    ///
    /// - Throws: `AccessProblem` with the reason ``Placement/waiting``, the hosts and the remedy.
    package func requireNone() throws(AccessProblem) {
        guard let first = hosts.first else { return }
        let names = hosts.map { "\($0.pod == nil ? "machine" : "Pod") \($0.name) \($0.silence)" }
        let delay = includesPod ? "A Pod that was taken over gets its new certificate within about two minutes. " : ""
        let drain: ShellCommand = "lodestone host drain \(first.name)"
        throw AccessProblem(
            reason: Placement.waiting,
            description: "members of an earlier cluster with this name may exist, so no member is started: "
                + "\(names.joined(separator: ", ")). \(delay)If \(first.name) is lost with its data, run \(drain)")
    }
}
