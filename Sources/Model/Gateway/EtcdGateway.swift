/// One address in front of a cluster: its desired and its observed state.
public struct EtcdGateway: SpecifiedResource {
    public static let summary: String =
        "A stable address in front of one cluster. Its instances run on Lodestone's machines, outlive the controller, "
        + "and hide restarts, replacements and migrations from clients."
    public static let kind: Kind = Kind("EtcdGateway", plural: "etcdgateways", shortNames: ["eg"], reportsReady: true)

    @usableFromInline var parts: RecordParts<EtcdGatewaySpec, EtcdGatewayStatus> = RecordParts()

    @inlinable public var metadata: ObjectMeta {
        unsafeAddress { parts.metadata.address }
        _modify { yield &parts.metadata.content }
    }

    @inlinable public var spec: EtcdGatewaySpec {
        unsafeAddress { parts.spec.address }
        _modify { yield &parts.spec.content }
    }

    @inlinable public var status: EtcdGatewayStatus {
        unsafeAddress { parts.status.address }
        _modify { yield &parts.status.content }
    }

    public init() {}

    public static let fields: [Field<EtcdGateway>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The desired state of the gateway.", required: true),
        Field("status", \.status, "The observed state of the gateway, written by the controller."),
    ]

    public static let columns: [Column<EtcdGateway>] = [
        Column("Cluster", "The cluster that gets the requests.") { record in .string(record.clusterName) },
        Column("State", "The reason of the condition Ready; Unknown if the status is old.") { record, now in
            .string(record.isStale(at: now) ? "Unknown" : record.status.conditions[.ready]?.reason ?? "")
        },
        Column("Ready", "The number of serving and of wanted instances.") { record in
            .string("\(record.status.readyInstances)/\(record.spec.replicas)")
        },
        Column("Endpoints", "The URLs for clients.") { record in
            .string(record.status.endpoints.joined(separator: ","))
        },
        .age,
        Column("Routing", "Which members get requests.", wide: true) { record in .string(record.spec.routing.rawValue)
        },
        Column("Machines", "The machines of the instances.", wide: true) { record in
            .string(record.status.instances.map(\.host).joined(separator: ","))
        },
        Column("Message", "The message of the condition Ready.", wide: true) { record in
            .string(record.status.conditions[.ready]?.message ?? "")
        },
    ]

    /// The name of the cluster that gets the requests, which a migration may have changed.
    public var clusterName: String { route?.cluster ?? spec.clusterRef.name }

    /// The newest route: that of a switch which the status does not show yet, or else that of the status.
    public var route: GatewayRoute? {
        guard let asked = metadata.annotations[GatewayRoute.key].flatMap(GatewayRoute.init(annotation:)),
            asked.epoch > status.route?.epoch ?? -1
        else { return status.route }
        // An annotation that was copied to a new record belongs to the instances of the old one.
        return asked.gatewayUID == metadata.uid ? asked : status.route
    }

    /// The Secret with the certificates that the controller keeps for the gateway.
    public var certificateSecret: String { "\(metadata.name)-gateway" }

    /// The name of an instance on its host.
    public func key(of instance: GatewayInstanceStatus) -> String { "\(metadata.uid)-\(instance.number)" }

    /// Whether the controller has not asked the instances for so long that their state is unknown.
    public func isStale(at now: Timestamp) -> Bool {
        // A status without news is stored once a minute.
        status.observedTime.map { now - $0 > .seconds(180) } ?? false
    }

    /// Checks the rules that involve several fields.
    public func validate() -> [FieldProblem] {
        var problems: [FieldProblem] = []
        for (index, url) in spec.advertisedURLs.enumerated() where !EtcdClusterSpec.isURL(url) {
            problems.append(
                FieldProblem(
                    FieldPath("spec.advertisedURLs").appending(index), .invalid,
                    "\"\(url)\" is not a client URL; write it like \"https://etcd.example.com:2379\""))
        }
        for (index, host) in (spec.tls?.hosts ?? []).enumerated() {
            let isIPv6 = host.count { $0 == ":" } > 1 && host.allSatisfy { $0.isHexDigit || $0 == ":" }
            guard !isIPv6, !ObjectMeta.isSubdomain(host) else { continue }
            problems.append(
                FieldProblem(
                    FieldPath("spec.tls.hosts").appending(index), .invalid,
                    "\"\(host)\" is not a host; write a DNS name in lower case or an IP address, without a port"))
        }
        for (index, user) in (spec.tls?.users ?? []).enumerated() where !(1...64).contains(user.utf8.count) {
            problems.append(
                FieldProblem(
                    FieldPath("spec.tls.users").appending(index), .invalid, "a common name has 1 to 64 characters"))
        }
        if let placement = spec.placement, !placement.pool.isEmpty, !placement.hostSelector.isEmpty {
            problems.append(FieldProblem("spec.placement.hostSelector", .forbidden, EtcdClusterSpec.notInPool))
        }
        problems += spec.resources?.validate(at: "spec.resources", in: spec) ?? []
        if spec.hold.maxBytes.bytes < 2 << 20 {
            problems.append(
                FieldProblem("spec.hold.maxBytes", .invalid, "must be at least 2Mi, so that the largest request fits"))
        }
        return problems
    }
}

/// The desired state of a gateway.
public struct EtcdGatewaySpec: Structure {
    public var clusterRef: LocalReference = LocalReference()
    /// The port of all instances; nil for one from the range of members.
    public var port: Int?
    public var replicas: Int = 1
    public var routing: GatewayRouting = .leader
    public var hold: GatewayHoldLimits = GatewayHoldLimits()
    public var analysis: TrafficAnalysis = TrafficAnalysis()
    public var placement: GatewayPlacement?
    public var resources: GatewayResources?
    /// The URLs for clients, if they reach the instances through a name or a load balancer.
    public var advertisedURLs: [String] = []
    public var tls: GatewayTLS?
    public var deletionProtection: Bool?

    public init() {}

    public static let fields: [Field<EtcdGatewaySpec>] = [
        Field(
            "clusterRef", \.clusterRef,
            "The cluster behind the gateway. A migration switches it. After another change, clients must read again. "
                + "A cluster that the gateway has left is ignored here, so an old manifest cannot send clients back.",
            required: true),
        Field(
            "port", \.port,
            "The port of all instances; each then needs a machine of its own. By default, each instance gets a free "
                + "port and keeps it, also if the gateway is deleted and created again. Needs rights in all namespaces.",
            .range(1...65535)),
        Field("replicas", \.replicas, "The number of instances. Clients list the addresses of all.", .range(1...9)),
        Field(
            "routing", \.routing,
            "Leader: the leader gets all requests. Balanced: followers get linearizable ranges and watches."),
        Field("hold", \.hold, "How long and how many requests wait while the gateway cannot send them."),
        Field("analysis", \.analysis, "How the traffic is analysed."),
        Field("placement", \.placement, "On which machines the instances run."),
        Field(
            "resources", \.resources,
            "The requests and limits of each instance's Pod, which a ResourceQuota can require; only in a pool. After "
                + "a change, the Pods are replaced one after the other."),
        Field(
            "advertisedURLs", \.advertisedURLs,
            "The URLs for clients, if they reach the instances through a DNS name or a load balancer.", .atMost(16)),
        Field(
            "tls", \.tls,
            "Certificates that the cluster's authority cannot give. Without them, the gateway has TLS if its cluster has."
        ),
        Field(
            "deletionProtection", \.deletionProtection,
            "Whether requests to delete the record are rejected. By default, only if it has had clients within a day.",
            .protects(lowering: false)),
    ]
}

/// On which machines the instances of a gateway run.
public struct GatewayPlacement: Structure {
    /// The labels that a machine must have.
    public var hostSelector: [String: String] = [:]
    /// The pool in which the instances run as Pods; empty for machines.
    public var pool: String = ""
    /// How long a machine may be away before its instance moves; nil if instances keep their addresses.
    public var replaceAfter: Duration?

    public init() {}

    public static let fields: [Field<GatewayPlacement>] = [
        Field("hostSelector", \.hostSelector, "The labels that a machine must have to run an instance."),
        Field(
            "pool", \.pool,
            "The EtcdHostPool in which each instance gets a Pod, behind one Service. Pods are replaced after 5 minutes "
                + "without an answer, unless replaceAfter is set."),
        Field(
            "replaceAfter", \.replaceAfter,
            "How long a machine may be away before its instance moves to another one. If set, instances also leave "
                + "drained machines. By default they stay, because a move changes the address that clients know.",
            .between(.seconds(10), .seconds(7 * 86400))),
    ]
}

/// The certificates of a gateway that its cluster's authority cannot give.
public struct GatewayTLS: Structure {
    public var secretRef: LocalReference?
    public var hosts: [String] = []
    public var clientCASecretRef: LocalReference?
    public var users: [String] = []
    public var clientSecretRefs: [LocalReference] = []

    public init() {}

    public static let fields: [Field<GatewayTLS>] = [
        Field(
            "secretRef", \.secretRef,
            "A Secret with tls.crt and tls.key, which clients see. Needed if Lodestone does not have the key of the "
                + "cluster's authority (ca.key in the Secret of an Imported cluster)."),
        Field(
            "hosts", \.hosts, "More DNS names and IP addresses for the certificate that Lodestone issues.", .atMost(64)
        ),
        Field(
            "clientCASecretRef", \.clientCASecretRef,
            "A Secret whose ca.crt verifies the certificates of clients. By default, the gateway accepts the "
                + "authorities that the cluster accepts."),
        Field(
            "users", \.users,
            "Users that log in with a certificate and are not in the cluster's spec.auth.users. Lodestone issues a "
                + "certificate with each name for the connections to the members. Other names get no rights.",
            .atMost(1000), .set),
        Field(
            "clientSecretRefs", \.clientSecretRefs,
            "Secrets with tls.crt and tls.key for connections to the members. A client uses the certificate with its "
                + "own common name; a certificate without a common name serves all others. Needed if Lodestone does "
                + "not have the key of the cluster's authority.", .atMost(100)),
    ]
}
