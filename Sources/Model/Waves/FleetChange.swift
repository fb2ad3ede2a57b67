/// What an ``EtcdRollout`` changes in the spec of each cluster.
public struct FleetChange: Structure {
    public var version: String?
    public var downgrade: Bool?
    public var patch: Value?

    /// The fields of a cluster that a patch cannot contain, with the reasons.
    private static let barred: [(field: String, reason: String)] = [
        ("version", "use spec.change.version"), ("downgradeFrom", "use spec.change.downgrade"),
        ("provider", "it cannot change"), ("restore", "it cannot change"),
        ("endpoints", "each cluster has its own"), ("paused", "a paused cluster applies no change"),
        ("hibernated", "a hibernated cluster cannot be observed"),
    ]

    public init() {}

    public static let fields: [Field<FleetChange>] = [
        Field(
            "version", \.version,
            "The etcd version, such as \"3.5.30\". Imported clusters are skipped, and so are those with a newer "
                + "version, unless spec.change.downgrade is true."),
        Field(
            "downgrade", \.downgrade,
            "Whether clusters with a newer etcd get the version too. A rollout that upgrades a cluster still skips "
                + "them, so select only newer clusters."),
        Field(
            "patch", \.patch,
            "A JSON merge patch of the clusters' spec: objects are merged, lists are replaced, and null removes a field. "
                + "kubectl apply drops null from a new record unless it has --server-side."
        ),
    ]

    /// The version and the patch as one merge patch of a cluster's spec.
    public var specPatch: Value {
        var all = patch ?? [:]
        if let version { all["version"] = .string(version) }
        return all
    }

    /// The version and the fields of the patch, for tables.
    public var gist: String {
        ((version.map { ["etcd \($0)"] } ?? []) + (patch?.members?.keys ?? []).map { "spec.\($0)" })
            .joined(separator: ", ")
    }

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        if let version, EtcdVersion(version) == nil {
            problems.append(
                FieldProblem(
                    path.appending("version"), .invalid, LikelyValue.problem(ofVersion: version)))
        }
        if downgrade == true, version == nil {
            problems.append(FieldProblem(path.appending("downgrade"), .forbidden, "needs a version; remove it"))
        }
        guard let patch, !patch.isVacant else {
            return version == nil ? [FieldProblem(path, .required, "must have a version or a patch")] : problems
        }
        let field = path.appending("patch")
        guard let members = patch.members else {
            return problems + [FieldProblem(field, .invalid, "must be an object, not \(patch.typeName)")]
        }
        guard patch.jsonBytes.count <= 8192 else {
            return problems + [FieldProblem(field, .invalid, "is larger than 8 KiB; use several rollouts")]
        }
        guard members["spec"] == nil else {
            return problems + [
                FieldProblem(field.appending("spec"), .unknown, "remove this level: it patches the spec")
            ]
        }
        for (name, reason) in Self.barred where members[name] != nil {
            problems.append(FieldProblem(field.appending(name), .forbidden, "cannot be in a patch: \(reason)"))
        }
        // A field that is required may be in the clusters already.
        var decoding = Decoding()
        decoding.within("spec") { decoding in
            decoding.within("change") { decoding in
                decoding.within("patch") { _ = EtcdClusterSpec.decode(Value.object([:]).merging(patch: patch), &$0) }
            }
        }
        return problems + decoding.problems.filter { $0.reason != .required }
    }
}
