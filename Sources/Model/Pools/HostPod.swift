/// The pool that has created a machine, and the record for which it did.
///
/// The record is named without its uid, so a new one with the same name finds the data of the former one.
public struct HostPod: Structure, Hashable {
    /// What runs in a Pod.
    public enum Purpose: String, Choice {
        /// A member of a cluster.
        case member = "Member"
        /// An instance of a gateway.
        case gateway = "Gateway"
    }

    /// A cluster or a gateway, whose Pods can be in several pools.
    public struct Owner: Hashable, Sendable {
        let purpose: Purpose
        let namespace: String
        let name: String

        /// The owner of the Pods that serve a record.
        public static func of(_ record: ObjectMeta, for purpose: Purpose) -> Owner {
            Owner(purpose: purpose, namespace: record.namespace, name: record.name)
        }
    }

    /// The name of the pool.
    public var pool: String = ""
    /// What runs in the Pod.
    public var purpose: Purpose = .member
    /// The namespace of the cluster or gateway.
    public var namespace: String = ""
    /// The name of the cluster or gateway.
    public var name: String = ""

    /// Creates an empty value.
    public init() {}

    /// Creates the value for a record.
    public init(in pool: String, for purpose: Purpose, of record: ObjectMeta) {
        (self.pool, self.purpose, namespace, name) = (pool, purpose, record.namespace, record.name)
    }

    /// The record that the Pod is for.
    public var owner: Owner { Owner(purpose: purpose, namespace: namespace, name: name) }

    /// The fields.
    public static let fields: [Field<HostPod>] = [
        Field("pool", \.pool, "The EtcdHostPool.", required: true),
        Field("purpose", \.purpose, "Whether the Pod runs a member of a cluster or an instance of a gateway."),
        Field("namespace", \.namespace, "The namespace of that cluster or gateway.", required: true),
        Field("name", \.name, "The name of that cluster or gateway.", required: true),
    ]
}

/// What Kubernetes and the agent say about the Pod of a machine.
public struct HostPodStatus: Structure {
    /// The node; empty until the Pod is scheduled.
    public var node: String = ""
    /// The present IP address.
    public var ip: String = ""
    /// Why the agent does not run, in the words of Kubernetes; empty if it does.
    public var problem: String = ""
    /// Whether the agent has got SIGTERM.
    public var ending: Bool = false
    /// The limits of the container.
    public var limits: ClusterResources?
    /// How often the kernel has killed the container for its memory.
    public var memoryKills: MemoryKills?

    /// Creates an empty status.
    public init() {}

    /// The fields.
    public static let fields: [Field<HostPodStatus>] = [
        Field("node", \.node, "The node of Kubernetes."),
        Field("ip", \.ip, "The present IP address of the Pod."),
        Field("problem", \.problem, "Why the Pod does not run, in the words of Kubernetes."),
        Field("ending", \.ending, "Whether the Pod ends, and waits until its member has handed over its work."),
        Field("limits", \.limits, "The limits of the container."),
        Field("memoryKills", \.memoryKills, "How often the kernel has killed the container for its memory."),
    ]
}
