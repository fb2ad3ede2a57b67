/// Which releases of etcd run where, with their known defects: the answer to `GET /versions`.
public struct FleetVersions: Structure {
    /// The releases that members run, the oldest first.
    public var releases: [RunningRelease] = []
    /// The clusters with members whose version is unknown.
    public var unknown: [VersionedCluster] = []
    /// The release whose upgrade ends most defects in the fleet; empty if no upgrade ends any.
    public var best: String = ""
    /// The versions that machines have or can fetch, the oldest first.
    public var available: [String] = []

    /// Creates the overview of an empty fleet.
    public init() {}

    /// The fields.
    public static let fields: [Field<FleetVersions>] = [
        Field("releases", \.releases, "The releases that members run, the oldest first."),
        Field("unknown", \.unknown, "The clusters with members whose version is unknown."),
        Field("best", \.best, "The release whose upgrade ends most defects in the fleet."),
        Field("available", \.available, "The versions that machines have or can fetch."),
    ]
}

/// A release of etcd that members run.
public struct RunningRelease: Structure {
    /// The version.
    public var version: String = ""
    /// The number of its members.
    public var members: Int64 = 0
    /// Whether its minor version gets no fixes any more.
    public var isUnsupported: Bool = false
    /// Whether it is newer than the list of defects, so that it can have others.
    public var isUnlisted: Bool = false
    /// The newest known release of its minor version.
    public var newest: String = ""
    /// Its clusters; a cluster in the middle of an upgrade belongs to each of its releases.
    public var clusters: [VersionedCluster] = []
    /// The defects that apply or may apply to its clusters, the gravest first.
    public var defects: [RunningDefect] = []
    /// The upgrade that ends most of them; nil if none ends any.
    public var upgrade: SuggestedUpgrade?

    /// Creates an empty description.
    public init() {}

    /// The fields.
    public static let fields: [Field<RunningRelease>] = [
        Field("version", \.version, "The version."),
        Field("members", \.members, "The number of its members."),
        Field("unsupported", \.isUnsupported, "Whether its minor version gets no fixes any more."),
        Field("unlisted", \.isUnlisted, "Whether it is newer than the list of defects, so that it can have others."),
        Field("newest", \.newest, "The newest known release of its minor version."),
        Field("clusters", \.clusters, "Its clusters."),
        Field("defects", \.defects, "The defects that apply or may apply to its clusters, the gravest first."),
        Field("upgrade", \.upgrade, "The upgrade that ends most of them."),
    ]
}

/// A cluster in the overview of versions.
public struct VersionedCluster: Structure {
    /// The namespace.
    public var namespace: String = ""
    /// The name.
    public var name: String = ""
    /// The number of its members with the release.
    public var members: Int64 = 0
    /// `Local` or `Imported`.
    public var provider: String = ""

    /// Creates an empty description.
    public init() {}

    /// The fields.
    public static let fields: [Field<VersionedCluster>] = [
        Field("namespace", \.namespace, "The namespace."),
        Field("name", \.name, "The name."),
        Field("members", \.members, "The number of its members with the release."),
        Field("provider", \.provider, "Local or Imported."),
    ]
}

/// A known defect of a release that members run.
public struct RunningDefect: Structure {
    /// The name, as in `lodestone advisories`.
    public var id: String = ""
    /// `critical`, `high`, `medium` or `low`.
    public var severity: String = ""
    /// What it causes.
    public var kind: String = ""
    /// The defect.
    public var summary: String = ""
    /// What helps besides a fixed release.
    public var remedy: String = ""
    /// The first release of the same minor version without it; empty if there is none.
    public var fixedIn: String = ""
    /// The number of clusters to which it applies.
    public var clusters: Int64 = 0
    /// The number of other clusters that do not show whether it applies.
    public var possibleClusters: Int64 = 0

    /// Creates an empty description.
    public init() {}

    /// Whether it can lose or damage data, end members or open them to attackers.
    public var isSerious: Bool { severity == "critical" || severity == "high" }

    /// The fields.
    public static let fields: [Field<RunningDefect>] = [
        Field("id", \.id, "The name, which never changes; a CVE number if there is one."),
        Field("severity", \.severity, "How much it matters: critical, high, medium or low."),
        Field("kind", \.kind, "What it causes, such as data-loss or security."),
        Field("summary", \.summary, "The defect."),
        Field("remedy", \.remedy, "What helps besides a fixed release."),
        Field("fixedIn", \.fixedIn, "The first release of the same minor version without it."),
        Field("clusters", \.clusters, "The number of clusters to which it applies."),
        Field("possibleClusters", \.possibleClusters, "The number of clusters that do not show whether it applies."),
    ]
}

/// The upgrade that ends most defects of a release.
public struct SuggestedUpgrade: Structure {
    /// The new version.
    public var to: String = ""
    /// The number of defects that it ends.
    public var ends: Int64 = 0
    /// How many of them are critical or high.
    public var endsSerious: Int64 = 0
    /// The number of known defects of the new version for the same clusters, also new ones.
    public var remaining: Int64 = 0
    /// Whether a machine has the new version or can fetch it.
    public var isAvailable: Bool = false
    /// The commands that begin it, as lines for a shell.
    public var commands: [String] = []

    /// Creates an empty description.
    public init() {}

    /// The fields.
    public static let fields: [Field<SuggestedUpgrade>] = [
        Field("to", \.to, "The new version."),
        Field("ends", \.ends, "The number of defects that it ends."),
        Field("endsSerious", \.endsSerious, "How many of them are critical or high."),
        Field("remaining", \.remaining, "The number of known defects of the new version for the same clusters."),
        Field("available", \.isAvailable, "Whether a machine has the new version or can fetch it."),
        Field("commands", \.commands, "The commands that begin it."),
    ]
}
