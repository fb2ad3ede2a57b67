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

    public init() {}

    public static let fields: [Field<FleetVersions>] = [
        Field("releases", \.releases, "The releases that members run, the oldest first."),
        Field("unknown", \.unknown, "The clusters with members whose version is unknown."),
        Field("best", \.best, "The release whose upgrade ends most defects in the fleet."),
        Field("available", \.available, "The versions that machines have or can fetch."),
    ]
}

/// A release of etcd that members run.
public struct RunningRelease: Structure {
    public var version: String = ""
    public var members: Int64 = 0
    /// Whether its minor version gets no fixes any more.
    public var isUnsupported: Bool = false
    /// Whether it is newer than the list of defects, so that it can have others.
    public var isUnlisted: Bool = false
    public var newest: String = ""
    /// Its clusters; a cluster in the middle of an upgrade belongs to each of its releases.
    public var clusters: [VersionedCluster] = []
    /// The defects that apply or may apply to its clusters, the gravest first.
    public var defects: [RunningDefect] = []
    /// The upgrade that ends most of them; nil if none ends any.
    public var upgrade: SuggestedUpgrade?

    public init() {}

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

public struct VersionedCluster: Structure {
    public var namespace: String = ""
    public var name: String = ""
    public var members: Int64 = 0
    public var provider: String = ""

    public init() {}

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
    public var severity: String = ""
    public var kind: String = ""
    public var summary: String = ""
    public var remedy: String = ""
    /// The first release of the same minor version without it; empty if there is none.
    public var fixedIn: String = ""
    public var clusters: Int64 = 0
    /// The number of other clusters that do not show whether it applies.
    public var possibleClusters: Int64 = 0

    public init() {}

    /// Whether it can lose or damage data, end members or open them to attackers.
    public var isSerious: Bool { severity == "critical" || severity == "high" }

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
    public var to: String = ""
    public var ends: Int64 = 0
    public var endsSerious: Int64 = 0
    /// The number of known defects of the new version for the same clusters, also new ones.
    public var remaining: Int64 = 0
    public var isAvailable: Bool = false
    /// The commands that begin it, as lines for a shell.
    public var commands: [String] = []

    public init() {}

    public static let fields: [Field<SuggestedUpgrade>] = [
        Field("to", \.to, "The new version."),
        Field("ends", \.ends, "The number of defects that it ends."),
        Field("endsSerious", \.endsSerious, "How many of them are critical or high."),
        Field("remaining", \.remaining, "The number of known defects of the new version for the same clusters."),
        Field("available", \.isAvailable, "Whether a machine has the new version or can fetch it."),
        Field("commands", \.commands, "The commands that begin it."),
    ]
}
