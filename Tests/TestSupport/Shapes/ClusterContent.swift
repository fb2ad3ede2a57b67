public import Etcd
import Model

/// The keys and leases with which a member answers; it judges a copy of a cluster.
public struct ClusterContent: Sendable {
    /// A key, whose bytes and value are compared by their hashes, because `==` is slow in a debug build.
    public struct Entry: Sendable {
        public let key: [UInt8]
        public let keyHash: Int
        public let valueHash: Int
        public let valueSize: Int
        public let lease: Int64
        public let createRevision: Int64
        public let modRevision: Int64
        public let version: Int64

        init(_ stored: KeyValue) {
            key = stored.key
            keyHash = ClusterContent.hash(stored.key)
            valueHash = ClusterContent.hash(stored.value)
            valueSize = stored.value.count
            lease = stored.lease
            createRevision = stored.createRevision
            modRevision = stored.modRevision
            version = stored.version
        }

        /// The beginning of the key, for messages.
        public var name: String { "\(EtcdKey(Array(key.prefix(60)))) (\(key.count) bytes)" }
    }

    /// How much a copy keeps; each case includes the former ones.
    public enum Promise: Comparable, Sendable {
        case values
        case leases
        case revisions
    }

    /// Each time to live costs a request, so only about this many are read; all IDs are.
    private static let mostTimesToLive = 5_000
    /// The prefix below which `Copy` and `V2ToV3` keep their own state at the destination.
    private static let reserved = Array("lodestone.dev/migrations/".utf8)
    private static let pageSize: Int64 = 64 << 20
    private static let timeout = Duration.seconds(120)

    public let revision: Int64
    /// In the order of the keys.
    public private(set) var entries: [Entry] = []
    public let leases: [Int64]
    private let timesToLive: [Int64: Duration]

    /// Reads a member to which no client writes; with `known`, other leases are left out.
    public init(of client: EtcdClient, leases known: Set<Int64>? = nil) async throws {
        revision = try await client.latestRevision(timeout: Self.timeout)
        let ids = try await client.leases(timeout: Self.timeout).filter { known?.contains($0) ?? true }.sorted()
        let gap = ids.count / Self.mostTimesToLive + 1
        let times = try await concurrently((ids.count + gap - 1) / gap, width: 8) { index in
            (ids[index * gap], try await client.leaseTimeToLive(ids[index * gap], timeout: Self.timeout).granted)
        }
        leases = ids
        timesToLive = Dictionary(uniqueKeysWithValues: times)

        let count = try await client.count(.all, timeout: Self.timeout)
        let size = try await client.status(timeout: Self.timeout).databaseSizeInUse
        let limit = Int(max(4, count * Self.pageSize / max(size, 1)))
        var range: KeyRange? = .all
        while let rest = range {
            let page = try await client.range(
                RangeRequest(rest, selection: .first(limit), revision: revision), timeout: Self.timeout)
            entries += page.keyValues.map(Entry.init).filter { !$0.key.starts(with: Self.reserved) }
            range = page.hasMore ? page.keyValues.last.map { .from($0.key + [0]) } : nil
        }
    }

    /// A hash that holds within this process.
    public static func hash(_ bytes: [UInt8]) -> Int {
        var hasher = Hasher()
        bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
        return hasher.finalize()
    }

    /// The first difference from the original; nil if there is none.
    public func difference(from original: ClusterContent, in promise: Promise) -> String? {
        if let difference = Self.difference(of: entries, from: original.entries, in: promise) { return difference }
        guard promise >= .leases else { return nil }
        guard leases == original.leases else {
            let missing = Set(original.leases).subtracting(leases).count
            return "there are \(leases.count) leases instead of \(original.leases.count), and \(missing) are missing"
        }
        let wrong = original.timesToLive.filter { timesToLive[$0.key] != $0.value }
        return wrong.first.map { lease, time in
            "\(wrong.count) leases have another time to live, such as \(timesToLive[lease] ?? .zero) for \(time)"
        }
    }

    /// The first difference between two ordered lists of keys; nil if there is none.
    public static func difference(of copy: [Entry], from original: [Entry], in promise: Promise) -> String? {
        for (got, wanted) in zip(copy, original) {
            if got.keyHash != wanted.keyHash { return "\(got.name) is in the place of \(wanted.name)" }
            if got.valueHash != wanted.valueHash { return "\(got.name) has another value" }
            if got.lease != wanted.lease, promise >= .leases { return "\(got.name) has another lease" }
            let revisions = (got.createRevision, got.modRevision, got.version)
            let former = (wanted.createRevision, wanted.modRevision, wanted.version)
            if revisions != former, promise >= .revisions {
                return "\(got.name) has the revisions and the version \(revisions) instead of \(former)"
            }
        }
        return copy.count == original.count ? nil : "there are \(copy.count) keys instead of \(original.count)"
    }

    /// The hashes of the keys that only one of both has, or whose `aspect` differs.
    public func changedKeys(since earlier: ClusterContent, by aspect: (Entry) -> Int) -> Set<Int> {
        var former = Dictionary(uniqueKeysWithValues: earlier.entries.map { ($0.keyHash, aspect($0)) })
        let written = entries.filter { former.removeValue(forKey: $0.keyHash) != aspect($0) }
        return Set(written.map(\.keyHash)).union(former.keys)
    }
}
