import Model
import Store
import Transport

/// The rights that a request needs.
extension Route {
    /// The users who may use a route.
    enum Audience {
        /// All clients, also without authentication.
        case everyone
        case users
        /// Users with the right to this action.
        case holders(of: AccessAttributes)
    }

    /// The paths that need no authentication, as `kubectl auth can-i --list` shows them.
    static let publicPaths = [
        "/healthz", "/host-joinings", "/host-records", "/livez", "/node-links/authority", "/readyz", "/ui", "/ui/*",
        "/version",
    ]
    static let userPaths = [
        "/api", "/api/*", "/apis", "/apis/*", "/etcd-versions", "/openapi", "/openapi/*", "/session", "/session/*",
        "/versions",
    ]

    /// Returns the users who may send a request to this route.
    func audience(of request: HTTPServerRequest) -> Audience {
        switch self {
        // A machine proves with its request that it was invited, or that it had a record.
        case .liveness, .readiness, .version, .dashboard, .hosts(.joining), .hosts(.record): .everyone
        // A machine gets the keys of its members, so only administrators invite one.
        case .hosts(.invitation):
            .holders(of: AccessAttributes(Self.verb(of: request.method), path: "/host-invitations"))
        case .nodes(.authority): .everyone
        // The endpoint serves only the tokens of nodes.
        case .nodes: .users
        // A browser logs in with a token or a code in the body.
        case .session where request.method == "POST": .everyone
        // The report has only what the user may list.
        case .session, .sessionCode, .report: .users
        // Each record of the set needs its own rights.
        case .apply: .users
        // The overview has only the clusters that the user may list.
        case .versions: .users
        // Every machine runs the programs of an archive, so only administrators add one.
        case .archives: .holders(of: AccessAttributes(Self.verb(of: request.method), path: EtcdRelease.archivesPath))
        case .review(let review) where !review.isOfRequester:
            .holders(
                of: AccessAttributes(
                    Self.verb(of: request, hasName: false), group: review.kind.group, plural: review.kind.plural))
        case .etcdVersions, .coreVersions, .groups, .group, .kinds, .oldSchemas, .schemaIndex, .schemas, .review:
            .users
        // Who may read the metrics of the fleet may also find its members.
        case .metrics, .discovery: .holders(of: AccessAttributes(Self.verb(of: request.method), path: "/metrics"))
        // Who may read the findings about controllers may also list them.
        case .findings, .controllers(name: nil):
            .holders(of: AccessAttributes(Self.verb(of: request.method), path: "/findings"))
        case .controllers: .holders(of: AccessAttributes(Self.verb(of: request.method), path: "/controllers"))
        // Who may read the records of clusters may also read those of deleted ones.
        case .deletedClusters:
            .holders(of: AccessAttributes(.list, EtcdCluster.kind, namespace: request.query("namespace") ?? ""))
        case .services(let namespace):
            .holders(
                of: AccessAttributes(
                    Self.verb(of: request, hasName: false), group: "", plural: "services", namespace: namespace ?? ""))
        // Who may create a cluster may also send the data for it.
        case .snapshot(let name, let namespace):
            .holders(of: AccessAttributes(.create, EtcdCluster.kind, namespace: namespace, name: name))
        case .state(let name, let namespace): .holders(of: ClusterStates.action(of: request, on: name, in: namespace))
        case .log(let name, let namespace): .holders(of: MemberLogs.action(on: name, in: namespace))
        case .page(let topic, let name, let namespace):
            .holders(
                of: AccessAttributes(
                    .get, EtcdCluster.kind, namespace: namespace, name: name, subresource: topic.rawValue))
        case .traffic(let name, let namespace): .holders(of: TrafficSource.action(on: name, in: namespace))
        case .retention(_, let namespace): .holders(of: AccessAttributes(.list, EtcdBackup.kind, namespace: namespace))
        case .protection(let topic, let name, let namespace): .holders(of: topic.action(on: name, in: namespace))
        case .trends(let name, let namespace): .holders(of: TrendEndpoint.action(on: name, in: namespace))
        // The answer has only the clusters whose trends the user may read.
        case .fleetTrends: .users
        case .keys(let name, let namespace): .holders(of: KeyEndpoint.listing(name, in: namespace))
        case .changes(let name, let namespace): .holders(of: ChangeEndpoint.action(of: request, name, in: namespace))
        case .restore(let name, let namespace): .holders(of: KeyRestoreEndpoint.restoring(name, in: namespace))
        case .value(let name, let namespace), .manifests(let name, let namespace):
            .holders(of: KeyEndpoint.reading(name, in: namespace, isRevealed: request.isOn("reveal")))
        // They contain the values of a cluster of any namespace.
        case .recordedChanges: .holders(of: KeyEndpoint.reading("", in: "", isRevealed: true))
        case .records(let target): .holders(of: Self.action(of: request, target))
        }
    }

    private static func action(of request: HTTPServerRequest, _ target: RecordTarget) -> AccessAttributes {
        let kind = target.kind.kind
        let verb = verb(of: request, hasName: target.name != nil)
        return AccessAttributes(
            verb, group: kind.group, plural: kind.plural, subresource: target.subresource?.rawValue ?? "",
            namespace: target.namespace ?? "", name: target.name ?? nameSelected(by: request, verb))
    }

    /// Returns the verb of a request for records; it depends on what the server will do.
    private static func verb(of request: HTTPServerRequest, hasName: Bool) -> String {
        switch (request.method, hasName) {
        case ("GET", true), ("HEAD", true): "get"
        case ("GET", false), ("HEAD", false): request.isOn("watch") ? "watch" : "list"
        case ("POST", _): "create"
        case ("PUT", _): "update"
        case ("PATCH", _): "patch"
        case ("DELETE", true): "delete"
        case ("DELETE", false): "deletecollection"
        default: request.method.lowercased()
        }
    }

    private static func verb(of method: String) -> String {
        method == "HEAD" ? "get" : method.lowercased()
    }

    /// Returns the single name in the field selector of a list or watch, because a user who may read a record may also
    /// watch it.
    private static func nameSelected(by request: HTTPServerRequest, _ verb: String) -> String {
        guard ["list", "watch", "deletecollection"].contains(verb),
            let selector = try? FieldSelector(request.query("fieldSelector") ?? "")
        else { return "" }
        return selector.requirements.first { $0.field == "metadata.name" && !$0.isNegated }?.value ?? ""
    }
}
