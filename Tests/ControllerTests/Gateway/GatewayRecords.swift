import Model
import Plans

/// The records of a gateway that serves, and of its cluster.
enum GatewayRecords {
    static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    /// A Local cluster with one member, on the machine `a`.
    static func cluster(_ name: String, at endpoint: String = "https://10.0.0.1:2379") -> EtcdCluster {
        var member = MemberStatus()
        member.name = "\(name)-a"
        member.host = "a"
        member.endpoint = endpoint
        member.peerURL = endpoint + "0"
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: name)
        cluster.status.phase = .running
        cluster.status.clusterID = "abc"
        cluster.status.incarnation = "\(name)-1"
        cluster.status.members = [member]
        return cluster
    }

    /// The gateway of the cluster `orders`, with an instance on each of some machines.
    static func gateway(on hosts: [String] = ["a", "b"]) -> EtcdGateway {
        var gateway = EtcdGateway()
        gateway.metadata = ObjectMeta(name: "orders")
        gateway.metadata.uid = "uid"
        gateway.metadata.finalizers = [EtcdGateway.finalizer]
        gateway.spec.clusterRef.name = "orders"
        gateway.spec.replicas = hosts.count
        var route = GatewayRoute()
        route.cluster = "orders"
        route.history = "orders-1/abc"
        route.time = now
        gateway.status.route = route
        gateway.status.instances = hosts.enumerated().map(instance)
        gateway.status.endpoints = gateway.status.instances.map(\.endpoint)
        gateway.status.readyInstances = hosts.count
        gateway.status.observedTime = now
        gateway.status.conditions = [Condition(.ready, .true, reason: "Serving", message: "")]
        return gateway
    }

    private static func instance(_ number: Int, on host: String) -> GatewayInstanceStatus {
        var instance = GatewayInstanceStatus()
        instance.name = "orders-\(number)"
        instance.number = number
        instance.host = host
        instance.address = "10.0.0.\(number + 1)"
        instance.port = 24000 + number
        instance.endpoint = "https://\(instance.address):\(instance.port)"
        instance.phase = .serving
        instance.startTime = now
        return instance
    }
}
