/// A kind of record: its API group, version and names.
///
/// It is a class because each ID of a record has one, and IDs are copied all the time.
public final class Kind: Sendable, Hashable, CustomStringConvertible {
    /// The API group; empty for the core kinds.
    public let group: String
    /// The API version.
    public let version: String
    /// The name in documents, such as `EtcdCluster`.
    public let name: String
    /// The name in paths, such as `etcdclusters`.
    public let plural: String
    /// Short names on the command line, such as `ec`.
    public let shortNames: [String]
    /// The categories, such as `all`, which select several kinds.
    public let categories: [String]
    /// Whether its records belong to a namespace.
    public let isNamespaced: Bool
    /// Whether its records have a status subresource.
    public let hasStatus: Bool
    /// Whether its records contain secrets and are therefore stored encrypted.
    public let isConfidential: Bool
    /// Whether its controller reports the condition `Ready`, which a new record therefore has with the status Unknown.
    public let reportsReady: Bool

    /// Creates a kind of Lodestone's own group.
    public convenience init(_ name: String, plural: String, shortNames: [String], reportsReady: Bool = false) {
        self.init(
            group: Kind.lodestoneGroup, version: "v1alpha1", name: name, plural: plural, shortNames: shortNames,
            categories: ["all", "etcd"], isNamespaced: true, hasStatus: true, reportsReady: reportsReady)
    }

    public init(
        group: String, version: String, name: String, plural: String, shortNames: [String], categories: [String] = [],
        isNamespaced: Bool, hasStatus: Bool, isConfidential: Bool = false, reportsReady: Bool = false
    ) {
        self.group = group
        self.version = version
        self.name = name
        self.plural = plural
        self.shortNames = shortNames
        self.categories = categories
        self.isNamespaced = isNamespaced
        self.hasStatus = hasStatus
        self.isConfidential = isConfidential
        self.reportsReady = reportsReady
    }

    public static let lodestoneGroup = "lodestone.dev"

    /// The group and version as in documents: `lodestone.dev/v1alpha1`, `v1`.
    public var apiVersion: String { group.isEmpty ? version : "\(group)/\(version)" }

    /// The singular for `kubectl` and `lodestone` commands: `etcdcluster`.
    public var singular: String { name.lowercased() }

    /// The plural with the group, as in Kubernetes' messages: `etcdclusters.lodestone.dev`.
    public var qualifiedPlural: String { group.isEmpty ? plural : "\(plural).\(group)" }

    public var description: String { name }

    public static func == (left: Kind, right: Kind) -> Bool {
        left === right || left.name == right.name && left.group == right.group && left.version == right.version
    }

    public func hash(into hasher: inout Hasher) { hasher.combine(name) }
}
