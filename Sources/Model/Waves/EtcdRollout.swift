/// One change of many clusters, in waves.
///
/// ``ClusterRolloutStatus`` is something else: the restart of one cluster's members with other settings.
public struct EtcdRollout: SpecifiedResource {
    public static let summary: String =
        "One change of many clusters, in waves: another etcd version, or a patch of the spec. It stops when changed "
        + "clusters get new findings, get slower or fail their clients, and it changes only clusters that its author "
        + "may change. Without spec.change, it stays, and gives its waves to the changes in the clusters' own specs."
    public static let kind: Kind = Kind("EtcdRollout", plural: "etcdrollouts", shortNames: ["er"], reportsReady: true)
    /// The label of a cluster with a whole number: waves by percentage take clusters with lower numbers first.
    public static let importanceLabel: String = "lodestone.dev/importance"
    /// The largest number of clusters in one rollout, so that its record stays small.
    public static let clusterLimit: Int = 2000

    @usableFromInline var parts: RecordParts<EtcdRolloutSpec, EtcdRolloutStatus> = RecordParts()

    @inlinable public var metadata: ObjectMeta {
        unsafeAddress { parts.metadata.address }
        _modify { yield &parts.metadata.content }
    }

    @inlinable public var spec: EtcdRolloutSpec {
        unsafeAddress { parts.spec.address }
        _modify { yield &parts.spec.content }
    }

    @inlinable public var status: EtcdRolloutStatus {
        unsafeAddress { parts.status.address }
        _modify { yield &parts.status.content }
    }

    public init() {}

    public static let fields: [Field<EtcdRollout>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The clusters, the change and the waves.", required: true),
        Field("status", \.status, "The progress, written by the controller."),
    ]

    public static let columns: [Column<EtcdRollout>] = [
        Column("Phase", "The phase of the rollout.") { .string($0.status.phase.rawValue) },
        Column("Change", "The etcd version, and the fields that the patch changes.") { record in
            .string(record.spec.isStanding ? "from manifests" : record.spec.change.gist)
        },
        Column("Wave", "The present wave, with its number.") { record in
            guard let index = record.status.waves.firstIndex(where: { $0.name == record.status.wave }) else {
                return ""
            }
            return .string("\(record.status.wave) (\(index + 1)/\(record.status.waves.count))")
        },
        Column("Changed", "The number of clusters that have the change, and of all selected clusters.") { record in
            .string("\(record.status.counts.changed + record.status.counts.unchanged)/\(record.status.counts.total)")
        },
        Column("Failed", "The number of clusters whose change failed.", type: .integer) {
            .integer(Int64($0.status.counts.failed))
        },
        Column("Skipped", "The number of clusters that are left out, or that a user has edited.", type: .integer) {
            .integer(Int64($0.status.counts.skipped + $0.status.counts.edited))
        },
        .age,
        Column("Author", "The user with whose rights the clusters are changed.", wide: true) {
            .string($0.author?.user ?? "")
        },
        Column("Message", "What the rollout does or waits for.", wide: true) { .string($0.status.message) },
    ]

    /// The user with whose rights the clusters are changed; nil if the API has noted none.
    public var author: ChangeAuthor? { metadata.annotations[ChangeAuthor.key].flatMap(ChangeAuthor.init(text:)) }

    /// The namespaces of the clusters; nil for all.
    public var clusterNamespaces: [String]? {
        spec.namespaces.contains("*") ? nil : spec.namespaces.isEmpty ? [metadata.namespace] : spec.namespaces
    }

    /// Sets the waves if there are none, and names those without a name.
    public mutating func applyDefaults() {
        if spec.waves.isEmpty { spec.waves = Wave.standard }
        for index in spec.waves.indices where spec.waves[index].name.isEmpty {
            spec.waves[index].name = "wave-\(index + 1)"
        }
    }

    /// Checks the change, the waves and the approvals.
    public func validate() -> [FieldProblem] { spec.validate(at: "spec") }
}

/// The clusters, the change and the waves of an ``EtcdRollout``.
public struct EtcdRolloutSpec: Structure {
    /// The labels that a cluster must have; all clusters if there are none.
    public var selector: [String: String] = [:]
    /// The namespaces of the clusters: the rollout's own if there are none, and all for `*`.
    public var namespaces: [String] = []
    private var givenChange: FleetChange?
    public var waves: [Wave] = []
    public var stopWhen: WaveStopRules = WaveStopRules()
    public var approved: [String] = []
    public var skip: [String] = []
    public var acceptedStop: Int?
    /// Whether no further cluster is changed for now.
    public var paused: Bool = false
    public var aborted: Bool = false
    public var revert: Bool = false

    public init() {}

    /// What the clusters get; empty for a standing rollout.
    public var change: FleetChange {
        get { givenChange ?? FleetChange() }
        set { givenChange = newValue }
    }

    /// Whether the rollout has no change of its own, and paces the changes in the specs of its clusters.
    public var isStanding: Bool { givenChange == nil }

    public static let fields: [Field<EtcdRolloutSpec>] = [
        Field(
            "selector", \.selector,
            "The labels that a cluster must have; all clusters if there are none. The clusters are selected once, at "
                + "the start. A cluster that loses a label before its turn is skipped. Cannot change. Without "
                + "spec.change, the selector always applies, and can change.", .atMost(32)),
        Field(
            "namespaces", \.namespaces,
            "The namespaces of the clusters: the rollout's own if there are none, and all for \"*\". Everybody who can "
                + "read the rollout sees the names of these clusters and why they wait. Cannot change beside spec.change.",
            .atMost(200)),
        Field(
            "change", \.givenChange,
            "What the clusters get. Cannot change. Without it, the rollout is a standing one: the members of its "
                + "clusters get a new version, args, tuning, resources or storage of their spec only in their wave."),
        Field(
            "waves", \.waves,
            "The groups of clusters, in their order; by default 1 %, 25 % and 100 %. Names, selectors and percentages "
                + "cannot change beside spec.change.", .atMost(20)),
        Field("stopWhen", \.stopWhen, "When the rollout stops by itself."),
        Field(
            "approved", \.approved,
            "The names of the waves that are approved. In a standing rollout, WAVE@ID with status.changeID.",
            .atMost(20), .decision),
        Field(
            "skip", \.skip,
            "The clusters that are left out, as NAME or NAMESPACE/NAME. A cluster that has the change already keeps "
                + "it, also on the way back, and no longer stops the rollout. A skipped cluster stays skipped. "
                + "In a standing rollout, it waits while it is in this list; with @ and its wantedSettings, only for these.",
            .atMost(2000), .decision),
        Field(
            "acceptedStop", \.acceptedStop,
            "The number of the last stop (status.stop.number) after which the rollout may continue.",
            .range(0...1_000_000), .decision),
        Field(
            "paused", \.paused, "Whether no further cluster is changed for now. Changes under way continue.", .decision),
        Field("aborted", \.aborted, "Whether the rollout ends permanently. Changed clusters stay so.", .decision),
        Field(
            "revert", \.revert,
            "Whether the changed clusters get their former values back, the last wave first, without soak, approval "
                + "or windows. A cluster whose former etcd version cannot read its data keeps the change.", .decision),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems = givenChange?.validate(at: path.appending("change")) ?? standingProblems(at: path)
        func problem(_ field: String, _ index: Int, _ reason: FieldProblem.Reason, _ message: String) {
            problems.append(FieldProblem(path.appending(field).appending(index), reason, message))
        }
        for (index, name) in namespaces.enumerated() where name != "*" && !ObjectMeta.isSubdomain(name) {
            problem("namespaces", index, .invalid, "\"\(name)\" is not a valid namespace name; use \"*\" for all")
        }
        for (index, name) in skip.enumerated() {
            let cluster: Substring = name.prefix { $0 != "@" || !isStanding }
            let parts = cluster.split(separator: "/", omittingEmptySubsequences: false)
            guard parts.count > 2 || !parts.allSatisfy({ ObjectMeta.isSubdomain(String($0)) }) else { continue }
            problem("skip", index, .invalid, "\"\(name)\" is not a cluster; write NAME or NAMESPACE/NAME")
        }
        var covered = 0
        for (index, wave) in waves.enumerated() {
            problems += wave.validate(at: path.appending("waves").appending(index))
            if waves[..<index].contains(where: { $0.name == wave.name }) {
                problem("waves", index, .duplicate, "another wave has the name \"\(wave.name)\"; rename one")
            }
            guard wave.selector.isEmpty else { continue }
            if wave.percent ?? 100 <= covered {
                problem(
                    "waves", index, .invalid,
                    "would be empty: earlier waves cover \(covered) %, and percent includes them; use a larger number")
            }
            covered = max(covered, wave.percent ?? 100)
        }
        let names = waves.map(\.name)
        for (index, name) in approved.enumerated() where !isStanding && !names.contains(name) {
            problem(
                "approved", index, .invalid, "\"\(name)\" is not a wave; use one of \(names.joined(separator: ", "))")
        }
        return problems
    }
}
