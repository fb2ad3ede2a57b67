import Model

/// The names of hosts by the record that they are for, so that a pass over a cluster does not read the Pods of all others.
struct HostIndex: Sendable {
    /// Machines have no owner.
    private var names: [HostPod.Owner?: Set<String>] = [:]
    private var owners: [String: HostPod.Owner] = [:]

    /// Adds a host, or notes its new owner.
    mutating func put(_ name: String, pod: HostPod?) {
        remove(name)
        owners[name] = pod?.owner
        names[owners[name], default: []].insert(name)
    }

    mutating func remove(_ name: String) {
        let owner = owners.removeValue(forKey: name)
        names[owner]?.remove(name)
        if names[owner]?.isEmpty == true { names[owner] = nil }
    }

    /// The machines and the Pods of one record, in the order of their names.
    func machines(withPodsFor purpose: HostPod.Purpose, of record: ObjectMeta?) -> [String] {
        let pods = record.flatMap { names[HostPod.Owner.of($0, for: purpose)] }
        return (names[nil] ?? []).union(pods ?? []).sorted()
    }
}
