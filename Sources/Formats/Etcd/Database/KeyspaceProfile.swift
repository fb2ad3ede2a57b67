/// The space usage of a database: keys and bytes below each prefix, and the keys that stand out.
public struct KeyspaceProfile: Sendable, Equatable {
    /// The keys with the same prefix.
    public struct Prefix: Sendable, Equatable {
        /// The prefix, including the slash at its end.
        ///
        /// The empty prefix contains all keys that are not listed separately.
        public internal(set) var name: [UInt8]
        /// The number of keys that exist at the latest revision.
        public internal(set) var keys = 0
        /// The size of those keys and their values in bytes.
        public internal(set) var bytes = 0
        /// The number of their stored versions, including tombstones.
        public internal(set) var records = 0
        /// The size of those versions in bytes.
        public internal(set) var recordBytes = 0
        /// The size in bytes of those keys that are cold.
        public internal(set) var coldBytes = 0
    }

    /// One key, without its value.
    public struct Key: Sendable, Equatable {
        public let key: [UInt8]
        /// The size of the key and its value in bytes.
        public let bytes: Int
        /// The number of writes since its creation.
        public let version: Int64
        /// The revision of its last write.
        public let modRevision: Int64
    }

    /// All keys together.
    public internal(set) var total = Prefix(name: [])
    /// The prefixes, sorted by the size of all their versions, the largest first.
    public internal(set) var prefixes: [Prefix] = []
    /// The prefixes with a Kubernetes namespace, sorted by their number of keys, the largest first.
    public internal(set) var namespaces: [Prefix] = []
    /// The largest keys, the largest first.
    public internal(set) var largest: [Key] = []
    /// The keys with the most writes, the most written first.
    public internal(set) var mostWritten: [Key] = []
    /// The number of keys that were last written at or before the requested revision.
    public internal(set) var coldKeys = 0
    public internal(set) var leasedKeys = 0
    /// The lease with the most keys; 0 if no key has a lease.
    public internal(set) var largestLease: Int64 = 0
    /// The number of keys of that lease.
    public internal(set) var largestLeaseKeys = 0

    /// The maximum number of prefixes and of leases, which limits the memory.
    ///
    /// Further prefixes are counted under the empty one.
    static let mostPrefixes = 100_000
}

public struct ProfileRequest: Sendable {
    public var grouping: KeyGrouping
    /// The number of keys in each list of keys.
    public var keyCount: Int
    /// The revision up to which a key that was not written since is cold; 0 if no key is.
    public var coldRevision: Int64

    public init(grouping: KeyGrouping, keyCount: Int, coldRevision: Int64 = 0) {
        self.grouping = grouping
        self.keyCount = keyCount
        self.coldRevision = coldRevision
    }
}

/// How keys are grouped by their names, which slashes separate.
///
/// A slash at the start belongs to the first name.
public enum KeyGrouping: Sendable, Equatable {
    /// By this number of names; keys with fewer names belong to the empty prefix.
    case names(Int)
    /// By resource and namespace, as Kubernetes names its keys: `/registry/pods/` and `/registry/pods/default/`.
    ///
    /// Other keys are grouped by at most two names.
    case kubernetes

    /// The lengths of a key's prefix and of its prefix with a namespace; 0 if it has none.
    package func prefixLengths(of key: UnsafeRawBufferPointer) -> (prefix: Int, namespace: Int) {
        switch self {
        case .names(let count):
            var names = 0
            var start = 1
            while let end = key.end(ofNameAt: start) {
                names += 1
                if names == count { return (end, 0) }
                start = end
            }
            return (0, 0)
        case .kubernetes:
            if let registry = KubernetesKeyParts.registryLength(of: key),
                let parts = KubernetesKeyParts(key, registryLength: registry)
            {
                return (parts.resource.upperBound + 1, parts.namespace == nil ? 0 : parts.nameStart)
            }
            guard let first = key.end(ofNameAt: 1) else { return (0, 0) }
            return (key.end(ofNameAt: first) ?? first, 0)
        }
    }
}
