/// How many members of all clusters planned work may disrupt at once.
public struct EtcdDisruptionBudget: Resource {
    public static let summary: String =
        "How many members of all clusters may be restarted with new settings, moved or defragmented at once. There is "
        + "one budget, named \"default\"; without it, there is no limit. Repairs and urgent work never wait."
    public static let kind: Kind = Kind(
        group: Kind.lodestoneGroup, version: "v1alpha1", name: "EtcdDisruptionBudget", plural: "etcddisruptionbudgets",
        shortNames: ["edb"], isNamespaced: false, hasStatus: false)
    public static let onlyName: String = "default"
    public var metadata: ObjectMeta = ObjectMeta()
    public var spec: DisruptionLimits = DisruptionLimits()

    public init() {}

    public init(_ limits: DisruptionLimits) {
        (metadata, spec) = (ObjectMeta(name: Self.onlyName, namespace: ""), limits)
    }

    public static let fields: [Field<EtcdDisruptionBudget>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The limits. `lodestone budget` shows their use."),
    ]

    public static let columns: [Column<EtcdDisruptionBudget>] = [
        Column("Per Host", "The limit on each machine.") { record in cell(record.spec.perHost) },
        Column("Per Zone", "The limit in each zone.") { record in cell(record.spec.perZone) },
        Column("Total", "The limit in the fleet.") { record in cell(record.spec.total) },
        .age,
    ]

    private static func cell(_ limit: Int?) -> Value { .string(limit.map { String($0) } ?? "unlimited") }

    /// Checks the name: a second budget would have no effect.
    public func validate() -> [FieldProblem] {
        guard metadata.name != Self.onlyName else { return [] }
        return [FieldProblem("metadata.name", .invalid, "the fleet has one budget; name it \"\(Self.onlyName)\"")]
    }
}

/// How many members may be disrupted at once; nil is no limit.
public struct DisruptionLimits: Structure {
    /// The limit on each host.
    public var perHost: Int?
    /// The limit in each zone.
    public var perZone: Int?
    /// The limit in the fleet.
    public var total: Int?
    /// How long a turn may last before it is reported, if other clusters wait for it.
    public var stuckAfter: Duration = .seconds(1800)

    /// Creates limits that hold nothing up.
    public init() {}

    public init(perHost: Int?, perZone: Int? = nil, total: Int? = nil) {
        (self.perHost, self.perZone, self.total) = (perHost, perZone, total)
    }

    /// The limit in a part of the fleet.
    package subscript(scope: DisruptionScope) -> Int? {
        switch scope {
        case .host: perHost
        case .zone: perZone
        case .fleet: total
        }
    }

    /// Whether no work ever waits.
    package var isUnlimited: Bool { perHost == nil && perZone == nil && total == nil }

    public static let fields: [Field<DisruptionLimits>] = [
        Field(
            "perHost", \.perHost,
            "How many members may be disrupted at once on each machine; no limit if not given. A move counts on both "
                + "machines.", .range(0...100_000)),
        Field(
            "perZone", \.perZone,
            "How many members may be disrupted at once in each zone; no limit if not given. Machines without a zone "
                + "are in none.", .range(0...100_000)),
        Field(
            "total", \.total,
            "How many members may be disrupted at once in the fleet, also of imported clusters; no limit if not given. "
                + "0 holds all planned work.", .range(0...100_000)),
        Field(
            "stuckAfter", \.stuckAfter,
            "How long the turn of one member may last. A longer one still counts, and is the finding DisruptionStuck "
                + "while other clusters wait for it.", .between(.seconds(10), .seconds(7 * 86400))),
    ]
}
