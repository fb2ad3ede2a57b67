import Members
public import Model
import Hosts
import Plans
import Store

extension ControllerAssembly {
    /// Reserves the ports that a cluster's record names, so that no other cluster gets them.
    public func reserve(_ cluster: EtcdCluster) async throws {
        try await local.executor.perform(.reserve, for: cluster)
    }

    /// Connects with all hosts that have a record; a failure is shown by the loop of the leading controller.
    public func connectHosts() async {
        // Records that cannot be read now are read again later.
        for record in (try? await store.list(EtcdHost.self)) ?? [] { _ = try? local.hosts.connect(record) }
    }

    /// Creates the record of the controller's own host if it does not exist, and connects with the other hosts.
    ///
    /// - Throws: `StoreError` if the records cannot be read or written.
    public func prepareHosts() async throws {
        var own = EtcdHost()
        own.metadata = ObjectMeta(name: local.hosts.own.name)
        do {
            try await store.create(own)
        } catch {
            guard case .alreadyExists = error else { throw error }
        }
        // The own host forgets its reservations with the controller, and an instance may not listen yet.
        let instances = try await store.readable(EtcdGateway.self).objects.flatMap(\.status.instances)
        try await local.hosts.own.reservePorts(instances.filter { $0.host == own.metadata.name }.map(\.port))
        let clusters = try await store.list(EtcdCluster.self)
        for record in try await store.list(EtcdHost.self) {
            let name = record.metadata.name
            if HostName.isController(name), name != own.metadata.name,
                !clusters.contains(where: { $0.hostedMembers.contains { $0.hostName == name } })
            {
                // A former leader has created it for its own host, which no other controller can use.
                try await store.delete(record)
                continue
            }
            _ = try? local.hosts.connect(record)  // The status of its record shows the problem.
        }
    }
}
