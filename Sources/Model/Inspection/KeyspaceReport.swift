/// What fills the database of a cluster, by the names of its keys; values are never part of it.
public struct KeyspaceReport: Structure {
    public var time = Timestamp(secondsSinceEpoch: 0)
    public var source = ""
    public var revision: Int64 = 0
    public var keys: Int64 = 0
    public var bytes = ByteCount(0)
    public var versions: Int64 = 0
    public var versionBytes = ByteCount(0)
    public var previous: KeyspaceMark?
    /// Earlier revisions with their times, oldest first, which show the age of keys.
    public var marks: [KeyspaceMark] = []
    /// The keys without a write for a long time; nil while no old revision is known.
    public var cold: ColdKeys?
    public var leases = LeaseUse()
    /// The prefixes with the most data, the largest first: `/registry/pods/`.
    public var prefixes: [KeyspacePrefix] = []
    /// The prefixes with a Kubernetes namespace that have the most keys: `/registry/pods/default/`.
    public var namespaces: [KeyspacePrefix] = []
    /// The totals of the Kubernetes namespaces with the most data, the largest first; then one entry for all others.
    public var namespaceTotals: [KeyspaceNamespace] = []
    /// The number of Kubernetes namespaces that have keys; nil if there is none.
    public var namespaceCount: Int64?
    /// The largest keys, the largest first.
    public var largestKeys: [KeyspaceKey] = []
    /// The keys with the most writes, the most written first.
    public var mostWrittenKeys: [KeyspaceKey] = []
    /// How far the reads of the prefixes are known; nil for a cluster without a gateway.
    public var reads: KeyspaceReads?

    public init() {}

    public static let fields: [Field<KeyspaceReport>] = [
        Field("time", \.time, "When the data was read from a member."),
        Field("source", \.source, "The backup or the member that the figures come from."),
        Field("revision", \.revision, "The newest revision of the data."),
        Field("keys", \.keys, "The number of keys."),
        Field("bytes", \.bytes, "The size of the keys with their newest values."),
        Field("versions", \.versions, "The number of all stored versions of the keys, with deletions."),
        Field("versionBytes", \.versionBytes, "The size of all stored versions."),
        Field("previous", \.previous, "The figures of the previous report."),
        Field("marks", \.marks, "Earlier revisions with their times, oldest first, which show the age of keys."),
        Field("cold", \.cold, "The keys without a write for a long time."),
        Field("leases", \.leases, "The use of leases."),
        Field("prefixes", \.prefixes, "The prefixes with the most data, the largest first."),
        Field("namespaces", \.namespaces, "The prefixes with a Kubernetes namespace that have the most keys."),
        Field(
            "namespaceTotals", \.namespaceTotals,
            "The totals of the Kubernetes namespaces with the most data, the largest first; then all others."),
        Field("namespaceCount", \.namespaceCount, "The number of Kubernetes namespaces that have keys."),
        Field("largestKeys", \.largestKeys, "The largest keys, the largest first."),
        Field("mostWrittenKeys", \.mostWrittenKeys, "The keys with the most writes, the most written first."),
        Field("reads", \.reads, "How far the reads of the prefixes are known; only for a cluster with a gateway."),
    ]
}

/// The size of a keyspace at one revision.
public struct KeyspaceMark: Structure {
    public var time = Timestamp(secondsSinceEpoch: 0)
    public var revision: Int64 = 0
    public var keys: Int64 = 0
    public var bytes = ByteCount(0)

    public init() {}

    public static let fields: [Field<KeyspaceMark>] = [
        Field("time", \.time, "When the data was read."),
        Field("revision", \.revision, "The newest revision."),
        Field("keys", \.keys, "The number of keys."),
        Field("bytes", \.bytes, "The size of the keys with their newest values."),
    ]
}

/// The keys that were not written since a time.
public struct ColdKeys: Structure {
    public var since = Timestamp(secondsSinceEpoch: 0)
    public var keys: Int64 = 0
    public var bytes = ByteCount(0)
    public var largestPrefix = ""

    public init() {}

    public static let fields: [Field<ColdKeys>] = [
        Field("since", \.since, "The time since when the keys were not written."),
        Field("keys", \.keys, "The number of keys."),
        Field("bytes", \.bytes, "The size of the keys with their values."),
        Field("largestPrefix", \.largestPrefix, "The prefix with the most of this data."),
    ]
}

public struct LeaseUse: Structure {
    public var count: Int64 = 0
    public var keys: Int64 = 0
    /// The ID, in hexadecimal, of the lease with the most keys.
    public var largest = ""
    public var largestKeys: Int64 = 0

    public init() {}

    public static let fields: [Field<LeaseUse>] = [
        Field("count", \.count, "The number of leases."),
        Field("keys", \.keys, "The number of keys that have a lease."),
        Field("largest", \.largest, "The ID, in hexadecimal, of the lease with the most keys."),
        Field("largestKeys", \.largestKeys, "The number of keys of that lease."),
    ]
}

public struct KeyspacePrefix: Structure {
    /// The prefix; empty for all keys that are not listed separately.
    public var prefix = ""
    public var keys: Int64 = 0
    public var bytes = ByteCount(0)
    /// The size in the previous report; nil if that did not list the prefix.
    public var previousBytes: ByteCount?
    public var versions: Int64 = 0
    public var versionBytes = ByteCount(0)
    /// How clients use the keys; nil for a cluster without a gateway.
    public var use: PrefixUse?
    public var lastRead: Timestamp?

    public init() {}

    public static let fields: [Field<KeyspacePrefix>] = [
        Field("prefix", \.prefix, "The prefix; empty for all keys that are not listed separately."),
        Field("keys", \.keys, "The number of keys."),
        Field("bytes", \.bytes, "The size of the keys with their newest values."),
        Field("previousBytes", \.previousBytes, "The size in the previous report, if that listed the prefix."),
        Field("versions", \.versions, "The number of all stored versions of the keys, with deletions."),
        Field("versionBytes", \.versionBytes, "The size of all stored versions."),
        Field("use", \.use, "How clients use the keys; only for a cluster with a gateway."),
        Field("lastRead", \.lastRead, "The last known read through a gateway."),
    ]
}

/// One key, without its value.
public struct KeyspaceKey: Structure {
    /// The name as text; bytes that are not text are written as `\xNN`.
    public var key = ""
    public var bytes = ByteCount(0)
    public var writes: Int64 = 0
    /// The number of writes in the previous report; nil if that did not list the key.
    public var previousWrites: Int64?
    public var revision: Int64 = 0

    public init() {}

    public static let fields: [Field<KeyspaceKey>] = [
        Field("key", \.key, #"The name as text; bytes that are not text are written as \xNN."#),
        Field("bytes", \.bytes, "The size of the key with its newest value."),
        Field("writes", \.writes, "The number of writes since its creation."),
        Field("previousWrites", \.previousWrites, "The writes in the previous report, if that listed the key."),
        Field("revision", \.revision, "The revision of its last write."),
    ]
}
