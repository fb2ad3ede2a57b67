/// All objects of one Kubernetes namespace, and what it costs etcd to list them.
public struct KeyspaceNamespace: Structure {
    /// The name; empty for all namespaces that are not listed separately.
    public var name: String = ""
    public var keys: Int64 = 0
    /// The size of the keys with their newest values, which a list of all resources reads and sends.
    public var bytes: ByteCount = ByteCount(0)
    /// The size in the previous report; nil if that did not list the namespace.
    public var previousBytes: ByteCount?
    public var versionBytes: ByteCount = ByteCount(0)
    /// The number of range requests that return all keys: one for every 500 keys of each resource.
    public var listRequests: Int64 = 0
    /// The prefix of the resource with the most data: `/registry/pods/default/`.
    public var largestList: String = ""
    /// The size of that resource, which a list without pages gets in one response.
    public var largestListBytes: ByteCount = ByteCount(0)

    public init() {}

    public static let fields: [Field<KeyspaceNamespace>] = [
        Field("name", \.name, "The name; empty for all namespaces that are not listed separately."),
        Field("keys", \.keys, "The number of keys."),
        Field("bytes", \.bytes, "The size of the keys with their newest values, which a list of all resources reads."),
        Field("previousBytes", \.previousBytes, "The size in the previous report, if that listed the namespace."),
        Field("versionBytes", \.versionBytes, "The size of all stored versions."),
        Field(
            "listRequests", \.listRequests,
            "The number of range requests that return all keys: one for every 500 keys of each resource."),
        Field("largestList", \.largestList, "The prefix of the resource with the most data."),
        Field(
            "largestListBytes", \.largestListBytes,
            "The size of that resource, which a list without pages gets in one response."),
    ]
}
