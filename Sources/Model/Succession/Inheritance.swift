/// The table of what a copy of a cluster inherits: every field of the spec has one row.
///
/// A copy is a cluster that a restore or a migration fills. Its own values always stay.
public enum Inheritance {
    /// What a copy gets in one field.
    public enum Rule: Sendable {
        /// The value of the source; the function fills what the copy, its first argument, leaves open.
        case inherited(@Sendable (inout EtcdClusterSpec, EtcdClusterSpec) -> Void)
        /// The command or the migration chooses the value, with that of the source as its starting point.
        case chosen
        /// Nothing: the field says who or where the source is, or in which state it is kept.
        case own
    }

    /// The rule for each field of the spec.
    public static let table: [(field: String, rule: Rule)] = [
        ("provider", .own),
        ("version", .chosen),
        ("downgradeFrom", .own),
        ("size", .chosen),
        ("endpoints", .own),
        ("endpointMap", .own),
        ("metricsURLs", .own),
        ("tls", .inherited { if $0.$tls.isAbsent { $0.tls = $1.tls } }),
        ("auth", .inherited { if $0.$auth.isAbsent { $0.auth = $1.auth } }),
        // A directory belongs to the machines of the source, and a copy in memory could be lost.
        ("storage", .inherited { $0.storage.quota = $0.storage.quota ?? $1.storage.quota }),
        ("placement", .inherited { $0.placement = $0.placement ?? $1.placement }),
        ("resources", .inherited { $0.resources = $0.resources ?? $1.resources }),
        ("args", .inherited(takeFlags)),
        ("tuning", .inherited(takeTuning)),
        ("learners", .inherited { $0.learners = $0.learners ?? $1.learners }),
        ("restore", .own),
        ("bootstrap", .own),
        (
            "backup",
            .inherited {
                guard $0.$backup.isAbsent else { return }
                $0.backup = $1.backup
                // These files start the members of the source, and only an import can renew them.
                $0.backup?.nodeFiles = nil
            }
        ),
        ("inspections", .inherited { if $0.inspections == InspectionSwitches() { $0.inspections = $1.inspections } }),
        // The owner has accepted the findings of one cluster.
        ("acceptedFindings", .own),
        ("holdLimit", .inherited { $0.holdLimit = $0.holdLimit ?? $1.holdLimit }),
        ("repair", .inherited { if $0.repair == .automatic { $0.repair = $1.repair } }),
        ("rehearseUpgrades", .inherited { $0.rehearseUpgrades = $0.rehearseUpgrades ?? $1.rehearseUpgrades }),
        ("maintenance", .inherited { $0.maintenance = $0.maintenance ?? $1.maintenance }),
        (
            "autopilot",
            .inherited { copy, source in
                copy.autopilot = copy.autopilot ?? source.autopilot?.limited(to: copy.resources)
            }
        ),
        ("hibernated", .own),
        ("paused", .own),
        // The default keeps the data, and Delete is a decision about one cluster.
        ("deletionPolicy", .own),
        (
            "deletionProtection",
            .inherited { if $1.deletionProtection == true { $0.deletionProtection = $0.deletionProtection ?? true } }
        ),
    ]

    /// Takes the flags that the copy does not set, in `args` or in `tuning`.
    private static func takeFlags(_ copy: inout EtcdClusterSpec, from source: EtcdClusterSpec) {
        let open = source.args.filter { copy.tuning?.field(setting: $0.key) == nil }
        copy.args.merge(open) { own, _ in own }
    }

    /// Takes the tuning, unless it contradicts the flags or the version of the copy.
    private static func takeTuning(_ copy: inout EtcdClusterSpec, from source: EtcdClusterSpec) {
        guard copy.tuning == nil else { return }
        copy.tuning = source.tuning
        if !ClusterTuning.problems(of: copy, at: "spec").isEmpty { copy.tuning = nil }
    }

    /// The names of the inherited fields.
    public static let fields: [String] = table.compactMap { row in
        guard case .inherited = row.rule else { return nil }
        return row.field
    }

    /// Fills what a spec leaves open with the values of a source.
    ///
    /// - Parameters:
    ///   - spec: The spec of the copy.
    ///   - source: The spec of the source, as that of a Local cluster.
    ///   - dropped: The fields to leave out; `args.NAME` stands for one flag.
    public static func fill(_ spec: inout EtcdClusterSpec, from source: EtcdClusterSpec, without dropped: [String]) {
        var source = source
        source.args = source.args.filter { !dropped.contains("args.\($0.key)") }
        for case (let field, .inherited(let take)) in table where !dropped.contains(field) { take(&spec, source) }
    }

    /// An inherited field of the spec, or one member of it.
    struct Place {
        let field: String
        var part: String?

        /// The name in `spec.restore.without`.
        var name: String { field == "args" ? "args.\(part ?? "")" : field }
        /// The names from the root of the record.
        var names: [String] { ["spec", field, part].compactMap(\.self) }

        func value(in spec: Value) -> Value? { part.map { spec[field]?[given: $0] } ?? spec[given: field] }

        /// The merge patch that gives it a value in a spec.
        func patch(to value: Value) -> Value { [field: part.map { [$0: value] } ?? value] }
    }

    /// What a copy inherits, apart from the fields whose own rules keep them; `flags` are those of the source.
    static func unprotectedPlaces(flags: [String]) -> [Place] {
        fields.filter { !["tls", "backup", "deletionProtection", "args", "storage"].contains($0) }.map {
            Place(field: $0)
        }
            + [Place(field: "storage", part: "quota")] + flags.map { Place(field: "args", part: $0) }
    }

    /// Adds the inherited fields that a later write of a copy omits, because its manifest has never had them.
    ///
    /// Returns the fields that were added and differ from their defaults.
    static func keep(_ places: [Place], in spec: inout Value, from stored: Value, without dropped: [String])
        -> [ResolvedRecord.KeptField]
    {
        let defaults: Value = EtcdClusterSpec().encoded
        var kept: [ResolvedRecord.KeptField] = []
        for place in places where !dropped.contains(place.name) && !dropped.contains(place.field) {
            guard place.value(in: spec) == .none, let own = place.value(in: stored), own != place.value(in: defaults)
            else { continue }
            spec = spec.merging(patch: place.patch(to: own))
            let path: FieldPath = FieldPath(place.names.map { .member($0) })
            let lowering: String =
                place.field == "auth" ? "spec.auth.enabled: false" : "\(place.name) in spec.restore.without"
            if own != Protection.refusal { kept.append(ResolvedRecord.KeptField(path: path, lowering: lowering)) }
        }
        return kept
    }

    /// The problems of a list of fields that a copy does not inherit.
    static func problems(ofDropped dropped: [String], at path: FieldPath) -> [FieldProblem] {
        dropped.enumerated().filter { !fields.contains($1) && !($1.hasPrefix("args.") && $1.count > 5) }.map {
            FieldProblem(
                path.appending($0), .unsupported,
                "\"\($1)\" is not inherited; use \(fields.joined(separator: ", ")), or args.NAME for one flag")
        }
    }
}
