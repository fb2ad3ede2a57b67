/// The changes of a cluster that a client reads from the change log.
public struct ChangeQuery: Sendable, Equatable {
    /// The cluster, the prefix, the last key of the previous page, and the limit.
    public var keys: KeyQuery = KeyQuery()
    /// Whether the prefix is a whole key.
    public var isSingleKey: Bool = false
    /// The namespace of Kubernetes whose objects are listed; nil for all keys.
    public var kubernetesNamespace: String?
    /// The kind or resource of the listed objects; nil for all keys.
    public var kind: String?
    /// The state before the changes.
    public var since: PastPoint = PastPoint()
    /// The state after the changes.
    public var until: PastPoint = PastPoint()
    /// Whether the values before and after are read too.
    public var readsValues: Bool = false

    /// Selects no changes.
    public init() {}
}

/// One page of the keys that changed between two states, as the API returns it.
public struct ChangePage: Structure {
    public var since: PastSource = PastSource()
    public var until: PastSource = PastSource()
    public var changes: [ChangedKey] = []
    public var hasMore: Bool = false

    public init() {}

    public static let fields: [Field<ChangePage>] = [
        Field("since", \.since, "The state before the changes."),
        Field("until", \.until, "The state after the changes."),
        Field("changes", \.changes, "The changed keys, in their order in etcd."),
        Field("hasMore", \.hasMore, "Whether more keys follow. The next page begins after the last key."),
    ]
}

/// What happened to one key between two states.
public struct ChangedKey: Structure {
    public enum Change: String, Choice, Hashable {
        /// The key exists only afterwards.
        case created = "Created"
        /// The key was written.
        case changed = "Changed"
        /// The key was deleted and created again.
        case recreated = "Recreated"
        /// The key exists only before.
        case deleted = "Deleted"
        /// The key was created and deleted in between.
        case transient = "Transient"
    }

    public var key: EtcdKey = EtcdKey()
    public var change: Change = .changed
    /// The number of its writes, without deletions.
    public var writes: Int = 0
    public var revision: Int64 = 0
    public var time: Timestamp?
    /// The resource of a Kubernetes object, such as "pods"; empty for other keys.
    public var kind: String = ""
    public var namespace: String = ""
    public var name: String = ""
    /// The difference of the values as a unified diff; nil if it was not requested.
    public var diff: String?
    public var isMasked: Bool = false

    public init() {}

    public static let fields: [Field<ChangedKey>] = [
        Field("key", \.key, "The key in base64url."),
        Field("change", \.change, "The result of its changes.", required: true),
        Field("writes", \.writes, "The number of its writes, without deletions."),
        Field("revision", \.revision, "The revision of its last change."),
        Field("time", \.time, "When the controller received its last change."),
        Field("kind", \.kind, "The resource of a Kubernetes object, such as \"pods\"."),
        Field("namespace", \.namespace, "The namespace of a Kubernetes object."),
        Field("name", \.name, "The name of a Kubernetes object."),
        Field("diff", \.diff, "The difference of the values as a unified diff.", keepsEmpty: true),
        Field("masked", \.isMasked, "Whether values in the diff are masked."),
    ]
}

/// A page of changes with the stored values, before they are decoded and masked.
public struct StoredChanges: Sendable, Equatable {
    /// The page, without diffs.
    public var page: ChangePage = ChangePage()
    /// The values before the changes, if they were requested.
    public var before: [EtcdKey: [UInt8]] = [:]
    /// The values after the changes, if they were requested.
    public var after: [EtcdKey: [UInt8]] = [:]

    public init() {}
}
