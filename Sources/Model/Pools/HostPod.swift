/// The pool that has created a machine, and the record for which it did.
///
/// The record is named without its uid, so a new one with the same name finds the data of the former one.
public struct HostPod: Structure, Hashable {
    public enum Purpose: String, Choice {
        case member = "Member"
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

    public var pool: String = ""
    public var purpose: Purpose = .member
    public var namespace: String = ""
    public var name: String = ""

    public init() {}

    public init(in pool: String, for purpose: Purpose, of record: ObjectMeta) {
        (self.pool, self.purpose, namespace, name) = (pool, purpose, record.namespace, record.name)
    }

    public var owner: Owner { Owner(purpose: purpose, namespace: namespace, name: name) }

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
    public var ip: String = ""
    /// Why the agent does not run, in the words of Kubernetes; empty if it does.
    public var problem: String = ""
    /// Whether the agent has got SIGTERM.
    public var ending: Bool = false
    public var limits: ClusterResources?
    public var memoryKills: MemoryKills?

    public init() {}

    public static let fields: [Field<HostPodStatus>] = [
        Field("node", \.node, "The node of Kubernetes."),
        Field("ip", \.ip, "The present IP address of the Pod."),
        Field("problem", \.problem, "Why the Pod does not run, in the words of Kubernetes."),
        Field("ending", \.ending, "Whether the Pod ends, and waits until its member has handed over its work."),
        Field("limits", \.limits, "The limits of the container."),
        Field("memoryKills", \.memoryKills, "How often the kernel has killed the container for its memory."),
    ]
}
