/// The cluster to which a gateway sends its clients, and those that it has left.
public struct GatewayRoute: Structure {
    /// The annotation with which a migration or a user switches a gateway; its value is a route in JSON.
    ///
    /// It counts only if its epoch is higher than that of the status.
    public static let key: String = "lodestone.dev/route"

    public enum Reason: String, Choice {
        case user = "User"
        case migration = "Migration"
        case restore = "Restore"
        /// The instances had a newer route than the record.
        case lostSwitch = "LostSwitch"
    }

    /// Why a gateway was switched; empty before the first switch.
    public struct Cause: Hashable, Sendable, CustomStringConvertible {
        public static let user: Cause = Cause(reason: .user, description: "a user's request")
        public static let restore: Cause = Cause(reason: .restore, description: "a restore of its data")
        public static let lostSwitch: Cause = Cause(
            reason: .lostSwitch, description: "a switch that the record had lost")

        public var reason: Reason?
        public var description: String = ""

        public static func migration(_ name: String) -> Cause {
            Cause(reason: .migration, description: "migration \(name)")
        }
    }

    public var cluster: String = ""
    /// Identifies the data of the cluster, which a restore replaces; empty until the controller has seen it.
    public var history: String = ""
    public var epoch: Int64 = 0
    public var continuesHistory: Bool = false
    /// The clusters that the gateway has left, the latest last.
    public var formerClusters: [String] = []
    public var cause: Cause = Cause()
    public var time: Timestamp?
    /// The uid of the gateway's record; only in the annotation.
    public var gatewayUID: String = ""

    public init() {}

    /// Reads the value of the annotation; nil if it is invalid.
    public init?(annotation: String) {
        var decoding = Decoding()
        guard let value = try? Value(json: annotation), let route = Self.decode(value, &decoding) else { return nil }
        self = route
    }

    public static let fields: [Field<GatewayRoute>] = [
        Field("cluster", \.cluster, "The cluster that gets the requests.", required: true, .nonEmpty),
        Field("history", \.history, "Identifies the data of the cluster; a restore changes it."),
        Field("epoch", \.epoch, "The number of switches.", .range(0...1_000_000_000)),
        Field("continuesHistory", \.continuesHistory, "Whether the cluster has the revisions of the one before."),
        Field(
            "formerClusters", \.formerClusters, "The clusters that the gateway has left; spec.clusterRef cannot return."
        ),
        Field("reason", \.cause.reason, "What has last switched the gateway."),
        Field("cause", \.cause.description, "Why the gateway was last switched."),
        Field("time", \.time, "When the controller took this route."),
        Field("gatewayUID", \.gatewayUID, "The uid of the gateway's record; only in the annotation."),
    ]

    public func next(to cluster: String, continuesHistory: Bool, cause: Cause) -> GatewayRoute {
        var next = GatewayRoute()
        (next.cluster, next.epoch, next.continuesHistory, next.cause) = (cluster, epoch + 1, continuesHistory, cause)
        let left = formerClusters.filter { $0 != self.cluster } + [self.cluster]
        next.formerClusters = Array(left.filter { $0 != cluster && !$0.isEmpty }.suffix(32))
        return next
    }
}

extension EtcdGateway {
    /// Keeps the cluster to which a migration has switched the gateway, if a write names one that the gateway has left.
    public static func resolved(_ document: Value, replacing stored: Value?) -> ResolvedRecord {
        var result: ResolvedRecord = ResolvedRecord(document)
        guard let wanted = document[path: "spec", "clusterRef", "name"]?.string,
            let stored, wanted != stored[path: "spec", "clusterRef", "name"]?.string,
            var gateway = try? EtcdGateway(document: stored)
        else { return result }
        // The write may ask for a switch itself.
        if let asked = document[path: "metadata", "annotations", GatewayRoute.key]?.string,
            GatewayRoute(annotation: asked)?.epoch ?? 0 > gateway.route?.epoch ?? 0
        {
            gateway.metadata.annotations[GatewayRoute.key] = asked
        }
        guard let route = gateway.route, route.cause.reason == .migration, route.formerClusters.contains(wanted) else {
            return result
        }
        result.document = document.merging(patch: ["spec": ["clusterRef": ["name": .string(route.cluster)]]])
        // A rollback can come with this write or after it, and then the manifest is right.
        result.kept = [
            ResolvedRecord.KeptField(
                path: "spec.clusterRef", lowering: "",
                reason: "because \(route.cause) has moved the clients from \(wanted) to \(route.cluster); name "
                    + "\(route.cluster) in the manifest, unless a migration is to take them back to \(wanted)")
        ]
        return result
    }

    /// Sends the clients to another cluster once the record is stored, also to one that the gateway has left.
    ///
    /// - Parameters:
    ///   - cluster: The name of the cluster.
    ///   - epoch: The epoch that the instances have for it; nil for the next one.
    ///   - continuesHistory: Whether the cluster has the revisions of the present one.
    ///   - cause: What switches the gateway.
    public mutating func point(
        to cluster: String, epoch: Int64? = nil, continuesHistory: Bool, cause: GatewayRoute.Cause
    ) {
        var next = (route ?? GatewayRoute()).next(to: cluster, continuesHistory: continuesHistory, cause: cause)
        (next.epoch, next.gatewayUID) = (epoch ?? next.epoch, metadata.uid)
        metadata.annotations[GatewayRoute.key] = next.encoded.json
        spec.clusterRef.name = cluster
    }
}
