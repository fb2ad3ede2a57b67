import Etcd

/// The seeded generator of data that etcd accepts, but that is unlike the usual keys of Kubernetes.
///
/// A shape is written in rounds. ``filling(_:)`` adds half of its size, and ``removal(_:)`` deletes a part.
public struct DataShape: Sendable {
    public enum Kind: String, Sendable, CaseIterable {
        /// The size counts keys of a few bytes, with values of at most three.
        case tinyKeys
        /// The size counts values that fill a request to a member with a raised `--max-request-bytes`.
        case largestValues
        /// The size counts keys of any bytes; in each round, one of them fills a request.
        case longKeys
        /// The size counts the revisions of one key.
        case hotKey
        /// The size counts the keys that one request deletes; a lease takes further keys that form no range.
        case hugeDeletion
        /// The size counts leases, each with a key and a time to live of its own.
        case leases
        /// The size is the quota in MiB, from 32 on; each round but the first writes more than that.
        case churn

        /// The size for `make test`, and that for the soak.
        public var sizes: (small: Int, large: Int) {
            switch self {
            case .tinyKeys: (1_000, 1_000_000)
            case .largestValues: (2, 40)
            case .longKeys: (100, 20_000)
            case .hotKey: (200, 100_000)
            case .hugeDeletion: (2_000, 1_000_000)
            case .leases: (1_100, 100_000)
            case .churn: (32, 512)
            }
        }
    }

    /// etcd's default for `--max-request-bytes`.
    public static let usualRequestSize = 3 << 19
    /// The most bytes that etcd adds to the key and the value of a put before it applies that limit.
    private static let putOverhead = 27
    /// etcd's default for `--max-txn-ops`.
    private static let keysPerRevision = 128
    private static let churnValueSize = 64 << 10
    /// Texts that a shell, a terminal, a URL or JSON would interpret.
    private static let awkwardTexts = [
        "it's", "a\nb", "$(x) `y`", "\"\\x41\\", "%2F?a=b&c#", "e\u{301}\u{202E}", "\u{1B}[2J", "../..//", " ", "a,b=c",
    ]

    public let kind: Kind
    public let size: Int
    private let seed: UInt64

    public init(_ kind: Kind, size: Int) {
        self.kind = kind
        self.size = size
        seed = TestSeed.of("shape \(kind)")
    }

    /// The beginning of the keys; ``Kind/longKeys`` also has the first and some of the last keys of etcd's order.
    public var prefix: String { "\(kind)/" }

    /// The `--max-request-bytes` that the cluster needs; etcd advises at most 10 MiB.
    public var requestSize: Int {
        guard kind == .largestValues else { return Self.usualRequestSize }
        return size > kind.sizes.small ? 10 << 20 : 17 << 17
    }

    /// The quota in bytes that the cluster must have; nil for any.
    public var quota: Int? { kind == .churn ? max(size, kind.sizes.small) << 20 : nil }

    /// The bytes of the keys and values of the largest revision, or a little more.
    public var largestRevision: Int {
        switch kind {
        case .largestValues, .longKeys: requestSize
        case .hugeDeletion: size * key("all/1/", size).count
        case .tinyKeys, .hotKey, .leases, .churn: 2 * Self.churnValueSize
        }
    }

    /// The writes of a round, counted from 0; they delete nothing.
    public func filling(_ round: Int) -> [ShapeSteps] {
        let half = size / 2
        switch kind {
        case .tinyKeys:
            return [batches(half) { entry(key("\(round)/", $0), bytes($0 % 4, round, $0)) }]
        case .largestValues:
            return [ShapeSteps(half, width: 1) { .put([largestEntry(key("\(round)/", $0), round, $0)]) }]
        case .longKeys:
            let edges: [[UInt8]] = [[0], [0, 0], [0xFF], [0xFF, 0xFF, UInt8(round)]]
            return [
                ShapeSteps(half) { .put([entry(oddKey(round, $0), bytes($0 % 50, round, $0))]) },
                ShapeSteps(.put(edges.map { entry($0, bytes(3, round, 0)) })),
                ShapeSteps(.put([entry(longestKey(round), [])])),
            ]
        case .hotKey:
            return [ShapeSteps(half) { .put([entry(key("", 0), bytes(200, round, $0))]) }]
        case .hugeDeletion:
            let lease = leaseID(round, 0)
            return [
                batches(half) { entry(key("all/\(round)/", $0), bytes(8, round, $0)) },
                ShapeSteps(.grant(lease, seconds: 86_400, keys: [])),
                batches(half / 5) { entry(key("some/\(round)/", $0), [1], lease: $0 % 2 == 0 ? lease : 0) },
            ]
        case .leases:
            return [
                ShapeSteps(half) { index in
                    let lease = leaseID(round, index)
                    let keys = [entry(key("\(round)/", index), bytes(8, round, index), lease: lease)]
                    // No lease ends during a test, and none has the hour that a guess would give it.
                    return .grant(lease, seconds: 5 * 3600 + Int(number(round, index) % (30 * 86_400)), keys: keys)
                }
            ]
        case .churn:
            let writes = (size << 20) / 5 / Self.churnValueSize
            return (0..<(round == 0 ? 1 : 6)).flatMap { part in
                let puts = ShapeSteps(writes, width: 4) {
                    .put([entry(key("", $0 % 16), bytes(Self.churnValueSize, round, part * writes + $0))])
                }
                return [puts, ShapeSteps(.compact)]
            }
        }
    }

    /// The deletions that follow the ``filling(_:)`` of a round.
    public func removal(_ round: Int) -> [ShapeSteps] {
        switch kind {
        case .tinyKeys: [ShapeSteps(min(size / 20, 2_000)) { .delete(key("\(round)/", $0 * 7)) }]
        case .largestValues: [ShapeSteps(.delete(key("\(round)/", 0)))]
        case .longKeys:
            [ShapeSteps(size / 10) { .delete(oddKey(round, $0 * 3)) }, ShapeSteps(.delete(longestKey(round)))]
        case .hotKey, .churn: [ShapeSteps(.delete(key("", 0)))]
        case .hugeDeletion: [ShapeSteps(.revoke(leaseID(round, 0))), ShapeSteps(.deleteAll(prefix + "all/"))]
        case .leases: [ShapeSteps(size / 20) { .revoke(leaseID(round, $0 * 7)) }]
        }
    }

    private func batches(_ count: Int, _ make: @escaping @Sendable (Int) -> KeyValue) -> ShapeSteps {
        let length = Self.keysPerRevision
        return ShapeSteps((count + length - 1) / length, width: 4) { batch in
            .put((batch * length..<min(count, (batch + 1) * length)).map(make))
        }
    }

    private func entry(_ key: [UInt8], _ value: [UInt8], lease: Int64 = 0) -> KeyValue {
        KeyValue(key: key, value: value, lease: lease)
    }

    private func largestEntry(_ key: [UInt8], _ round: Int, _ index: Int) -> KeyValue {
        entry(key, bytes(requestSize - Self.putOverhead - key.count, round, index))
    }

    private func key(_ folder: String, _ index: Int) -> [UInt8] { Array("\(prefix)\(folder)\(index)".utf8) }

    private func oddKey(_ round: Int, _ index: Int) -> [UInt8] {
        let start = key("\(round)/", index) + [UInt8(ascii: "/")]
        let chance = Int(number(round, index) >> 1)
        switch index % 8 {
        case 0: return start + bytes(1 + chance % (16 << 10), round, index)
        case 1: return start + [UInt8](repeating: chance % 2 == 0 ? 0 : 0xFF, count: 1 + chance % 300)
        case 2, 3: return start + Self.awkwardTexts[chance % Self.awkwardTexts.count].utf8
        default: return start + bytes(1 + chance % 300, round, index)
        }
    }

    private func longestKey(_ round: Int) -> [UInt8] {
        let start = key("longest/", round)
        return start + bytes(requestSize - Self.putOverhead - start.count, round, 0)
    }

    /// Clients may choose any ID; these are in no order.
    private func leaseID(_ round: Int, _ index: Int) -> Int64 { Int64(number(round, index) >> 1) | 1 }

    private func bytes(_ count: Int, _ round: Int, _ index: Int) -> [UInt8] {
        SampleBytes.make(count, seed: number(round, index))
    }

    private func number(_ round: Int, _ index: Int) -> UInt64 {
        var random = SeededRandom(seed: seed ^ UInt64(round << 40 + index))
        return random.next()
    }
}
