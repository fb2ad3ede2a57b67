import Model

/// The names of hosts by the record that they are for, so that a pass over a cluster does not read the Pods of all others.
struct HostIndex: Sendable {
    private struct Owner: Hashable {
        let purpose: HostPod.Purpose
        let namespace: String
        let name: String
    }

    /// Machines have no owner.
    private var names: [Owner?: Set<String>] = [:]
    private var owners: [String: Owner] = [:]

    /// Adds a host, or notes its new owner.
    mutating func put(_ name: String, pod: HostPod?) {
        remove(name)
        owners[name] = pod.map { Owner(purpose: $0.purpose, namespace: $0.namespace, name: $0.name) }
        names[owners[name], default: []].insert(name)
    }

    mutating func remove(_ name: String) {
        let owner = owners.removeValue(forKey: name)
        names[owner]?.remove(name)
        if names[owner]?.isEmpty == true { names[owner] = nil }
    }

    /// The machines and the Pods of one record, in the order of their names.
    func machines(withPodsFor purpose: HostPod.Purpose, of record: ObjectMeta?) -> [String] {
        let pods = record.flatMap { names[Owner(purpose: purpose, namespace: $0.namespace, name: $0.name)] }
        return (names[nil] ?? []).union(pods ?? []).sorted()
    }
}
