import Model

/// The target of a request's path; the paths are those of the Kubernetes API.
enum Route {
    /// Whether the process is alive (`/livez`, `/healthz`).
    case liveness
    /// Whether the controller is ready (`/readyz`).
    case readiness
    /// Metrics for Prometheus (`/metrics`).
    case metrics
    /// The members of all clusters, as targets of Prometheus (`/discovery/prometheus`).
    case discovery
    /// A file of the dashboard (`/ui/...`).
    case dashboard(String)
    /// The session of a browser (`/session`).
    case session
    /// A one-time code for a browser session (`/session/code`).
    case sessionCode
    /// A set of manifests that is applied as a whole (`/apply`).
    case apply
    /// The status of the fleet (`/report`).
    case report
    /// Findings that concern no single record (`/findings`).
    case findings
    /// The controllers, or one of them (`/controllers`, `/controllers/NAME`).
    case controllers(name: String?)
    /// The version of the API (`/version`).
    case version
    /// The etcd versions that are installed on any machine (`/etcd-versions`).
    case etcdVersions
    /// Which releases of etcd run where (`/versions?namespace=NAME`).
    case versions
    /// The release archives of etcd, or one of them (`/etcd-archives`, `/etcd-archives/SHA256`).
    case archives(sha256: String?)
    /// The deleted clusters whose data is still there (`/deleted-clusters?namespace=NAME`).
    case deletedClusters
    /// The changes that this controller has recorded for a migration (`/recorded-changes`).
    case recordedChanges
    /// Invitations for machines, and the requests of machines (`/host-invitations`, `/host-joinings`, `/host-records`).
    case hosts(HostAdmission.Topic)
    /// The requests of the nodes of Imported clusters (`/node-links/...`).
    case nodes(NodeEndpoint.Topic)
    /// The versions of the core API group (`/api`).
    case coreVersions
    /// The API groups (`/apis`).
    case groups
    /// One API group (`/apis/lodestone.dev`).
    case group(String)
    /// The kinds of a group version (`/api/v1`, `/apis/lodestone.dev/v1alpha1`).
    case kinds(GroupVersion)
    /// The old format of the schemas (`/openapi/v2`).
    case oldSchemas
    /// The list of schema documents (`/openapi/v3`).
    case schemaIndex
    /// The schemas of a group version (`/openapi/v3/apis/lodestone.dev/v1alpha1`).
    case schemas(GroupVersion)
    /// Core services; there are none, but `kubectl cluster-info` lists them.
    case services(namespace: String?)
    /// A review of users and their rights.
    case review(Review)
    /// The snapshot that a client sends for a new cluster (`.../etcdclusters/NAME/snapshot`).
    case snapshot(cluster: String, namespace: String)
    /// The whole data of a cluster at a point in time (`.../etcdclusters/NAME/state`).
    case state(cluster: String, namespace: String)
    /// The logs of a cluster's members (`.../etcdclusters/NAME/log`).
    case log(cluster: String, namespace: String)
    /// The metrics or profiles of a cluster's members (`.../etcdclusters/NAME/metrics`, `.../profiles`).
    case page(MemberPages.Topic, cluster: String, namespace: String)
    /// Who does what at the gateways of a cluster (`.../etcdclusters/NAME/traffic`).
    case traffic(cluster: String, namespace: String)
    /// The backups that a retention policy keeps and removes (`.../etcdclusters/NAME/retention`).
    case retention(cluster: String, namespace: String)
    /// The figures of a cluster over time (`.../etcdclusters/NAME/trends`).
    case trends(cluster: String, namespace: String)
    /// The figures of several clusters over time (`/trends?clusters=NAMESPACE/NAME,...`).
    case fleetTrends
    /// The keys of a cluster (`.../etcdclusters/NAME/keys`).
    case keys(cluster: String, namespace: String)
    /// The keys of a cluster that changed between two states (`.../etcdclusters/NAME/changes`).
    case changes(cluster: String, namespace: String)
    /// The value of a key (`.../etcdclusters/NAME/value`).
    case value(cluster: String, namespace: String)
    /// A restore of some keys, or its plan (`.../etcdclusters/NAME/restore`).
    case restore(cluster: String, namespace: String)
    /// Kubernetes objects of the past as manifests (`.../etcdclusters/NAME/manifests`).
    case manifests(cluster: String, namespace: String)
    /// The protection of a cluster (`.../etcdclusters/NAME/checklist`, `.../storage-trial`, `.../self-backup`).
    case protection(ProtectionEndpoint.Topic, cluster: String, namespace: String)
    case records(RecordTarget)

    /// Finds the target of a path.
    ///
    /// - Throws: ``APIStatus/unknownPath`` for an unknown path.
    init(path: [String], kinds: KindIndex) throws(APIStatus) {
        let rest = path.dropFirst()
        switch (path.first, rest.first) {
        case ("livez", nil), ("healthz", nil): self = .liveness
        case ("readyz", nil): self = .readiness
        case ("metrics", nil): self = .metrics
        case ("discovery", "prometheus") where rest.count == 1: self = .discovery
        case ("ui", _) where rest.count <= 1: self = .dashboard(rest.first ?? "")
        case ("session", nil): self = .session
        case ("session", "code") where rest.count == 1: self = .sessionCode
        case ("apply", nil): self = .apply
        case ("report", nil): self = .report
        case ("trends", nil): self = .fleetTrends
        case ("findings", nil): self = .findings
        case ("controllers", let name) where rest.count <= 1: self = .controllers(name: name)
        case ("version", nil): self = .version
        case ("etcd-versions", nil): self = .etcdVersions
        case ("versions", nil): self = .versions
        case ("etcd-archives", let name) where rest.count <= 1: self = .archives(sha256: name)
        case ("deleted-clusters", nil): self = .deletedClusters
        case ("recorded-changes", nil): self = .recordedChanges
        case ("host-invitations", nil): self = .hosts(.invitation)
        case ("host-joinings", nil): self = .hosts(.joining)
        case ("host-records", nil): self = .hosts(.record)
        case ("node-links", _): self = .nodes(try NodeEndpoint.Topic(path: Array(rest)))
        case ("api", nil): self = .coreVersions
        case ("apis", nil): self = .groups
        case ("openapi", "v2") where rest.count == 1: self = .oldSchemas
        case ("openapi", "v3") where rest.count == 1: self = .schemaIndex
        case ("openapi", "v3"):
            let version = try Self.groupVersion(in: Array(rest.dropFirst()), kinds)
            guard version.rest.isEmpty, kinds.versions.contains(version.found) else { throw .unknownPath }
            self = .schemas(version.found)
        case ("apis", let group?) where rest.count == 1:
            guard (kinds.versions + Discovery.reviewVersions).contains(where: { $0.group == group }) else {
                throw .unknownPath
            }
            self = .group(group)
        case ("api", _), ("apis", _):
            let version = try Self.groupVersion(in: path, kinds)
            guard !version.rest.isEmpty else {
                self = .kinds(version.found)
                return
            }
            if let review = Review.allCases.first(where: { GroupVersion(of: $0.kind) == version.found }) {
                self = try Self.review(review.kind.group, version.rest)
                return
            }
            self = try Self.records(in: version.found, version.rest, kinds)
        default: throw .unknownPath
        }
    }

    /// Returns the group version at the start of a path, and the rest of the path.
    private static func groupVersion(
        in path: [String], _ kinds: KindIndex
    ) throws(APIStatus) -> (found: GroupVersion, rest: ArraySlice<String>) {
        let found: GroupVersion
        let rest: ArraySlice<String>
        if path.first == "api", path.count >= 2 {
            found = GroupVersion(group: "", version: path[1])
            rest = path[2...]
        } else if path.first == "apis", path.count >= 3 {
            found = GroupVersion(group: path[1], version: path[2])
            rest = path[3...]
        } else {
            throw .unknownPath
        }
        guard kinds.versions.contains(found) || Discovery.reviewVersions.contains(found) else { throw .unknownPath }
        return (found, rest)
    }

    private static func review(_ group: String, _ path: ArraySlice<String>) throws(APIStatus) -> Route {
        let review = Review.allCases.first { $0.kind.group == group && $0.kind.plural == path.first }
        guard let review, path.count == 1 else { throw .unknownPath }
        return .review(review)
    }

    private static func records(
        in version: GroupVersion, _ path: ArraySlice<String>, _ kinds: KindIndex
    ) throws(APIStatus) -> Route {
        var rest = path
        var namespace: String?
        // `namespaces/NAME` and `namespaces/NAME/status` are the namespace itself; a longer path is inside it.
        let isNamespaceItself =
            version.group.isEmpty && (rest.count < 3 || rest.count == 3 && rest.last == Subresource.status.rawValue)
        if rest.first == "namespaces", rest.count >= 2, !isNamespaceItself {
            namespace = rest.dropFirst().first
            rest = rest.dropFirst(2)
        }
        guard let plural = rest.popFirst() else { throw .unknownPath }
        if version.group.isEmpty, plural == "services", rest.isEmpty { return .services(namespace: namespace) }
        guard let kind = kinds.kind(plural: plural, in: version), namespace == nil || kind.kind.isNamespaced else {
            throw .unknownPath
        }
        let name = rest.popFirst()
        guard name == nil || !kind.kind.isNamespaced || namespace != nil else { throw .unknownPath }
        var subresource: Subresource?
        if kind.kind == EtcdCluster.kind, rest.count == 1, let name, let namespace {
            if let topic = rest.first.flatMap(ProtectionEndpoint.Topic.init) {
                return .protection(topic, cluster: name, namespace: namespace)
            }
            switch rest.first {
            case "snapshot": return .snapshot(cluster: name, namespace: namespace)
            case "state": return .state(cluster: name, namespace: namespace)
            case "log": return .log(cluster: name, namespace: namespace)
            case "metrics": return .page(.metrics, cluster: name, namespace: namespace)
            case "profiles": return .page(.profiles, cluster: name, namespace: namespace)
            case "restore": return .restore(cluster: name, namespace: namespace)
            case "manifests": return .manifests(cluster: name, namespace: namespace)
            case "traffic": return .traffic(cluster: name, namespace: namespace)
            case "retention": return .retention(cluster: name, namespace: namespace)
            case "trends": return .trends(cluster: name, namespace: namespace)
            case "keys": return .keys(cluster: name, namespace: namespace)
            case "changes": return .changes(cluster: name, namespace: namespace)
            case "value": return .value(cluster: name, namespace: namespace)
            default: break
            }
        }
        if let last = rest.popFirst() {
            guard let known = Subresource(rawValue: last), known.isOffered(by: kind.kind), rest.isEmpty else {
                throw .unknownPath
            }
            subresource = known
        }
        return .records(RecordTarget(kind: kind, namespace: namespace, name: name, subresource: subresource))
    }
}
