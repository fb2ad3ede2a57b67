/// One page of a cluster's keys, as the API returns it.
public struct KeyPage: Structure {
    /// The revision at which the keys were read; further pages use the same one.
    public var revision: Int64 = 0
    public var keys: [KeyEntry] = []
    public var hasMore = false
    /// The directories, if a delimiter was given.
    public var directories: [KeyDirectory] = []
    /// The key after which the next page begins, if a delimiter was given.
    public var next: EtcdKey?
    /// The state that was read; nil if the cluster was asked.
    public var source: PastSource?

    public init() {}

    public static let fields: [Field<KeyPage>] = [
        Field("revision", \.revision, "The revision at which the keys were read. Use it for further pages."),
        Field("keys", \.keys, "The keys, in their order in etcd."),
        Field("hasMore", \.hasMore, "Whether more keys follow. The next page begins after the last key."),
        Field("directories", \.directories, "The directories, if a delimiter was given."),
        Field("next", \.next, "The key after which the next page begins, if a delimiter was given."),
        Field("source", \.source, "The state that was read from backups. It is missing if the cluster was asked."),
    ]
}

/// All keys that are equal up to a delimiter.
public struct KeyDirectory: Structure {
    public var prefix: EtcdKey = EtcdKey()
    /// The number of the keys; nil if they were not counted.
    public var count: Int?

    public init() {}

    public static let fields: [Field<KeyDirectory>] = [
        Field("prefix", \.prefix, "The beginning of the keys, including the delimiter, in base64url."),
        Field("count", \.count, "The number of the keys. It is missing if the cluster was asked."),
    ]
}

/// A key without its value.
public struct KeyEntry: Structure {
    public var key = EtcdKey()
    public var version: Int64 = 0
    public var createRevision: Int64 = 0
    public var modRevision: Int64 = 0
    /// The ID of its lease in hexadecimal; empty for none.
    public var lease = ""

    public init() {}

    public static let fields: [Field<KeyEntry>] = [
        Field("key", \.key, "The key in base64url."),
        Field("version", \.version, "The number of writes since its creation."),
        Field("createRevision", \.createRevision, "The revision of its creation."),
        Field("modRevision", \.modRevision, "The revision of its last change."),
        Field("lease", \.lease, "The ID of its lease in hexadecimal."),
    ]
}
