public import Etcd
internal import Model

/// The result of a comparison of a v2 store with the matching keys of the destination.
///
/// Clients may write meanwhile, so a key counts as different only if it differs in ten comparisons.
public struct EtcdV2Comparison: Sendable, Hashable {
    /// A difference between the v2 store and the destination.
    public struct Difference: Sendable, Hashable, CustomStringConvertible {
        public enum Kind: String, Sendable, Hashable {
            /// The key is missing at the destination.
            case missing = "Missing"
            /// The destination has a key of the replication without a node at the source.
            case unexpected = "Unexpected"
            case value = "Value"
            /// The expiration times differ, or only one of both expires.
            case expiration = "Expiration"
        }

        public let kind: Kind
        /// The key at the destination.
        public let key: [UInt8]
        /// The node at the source; nil if the key exists only at the destination.
        public let path: EtcdV2Path?

        public var description: String {
            "\(kind.rawValue): \(EtcdKey(key).label)" + (path.map { " for \($0)" } ?? "")
        }
    }

    /// The maximum number of listed differences.
    ///
    /// All differences are counted.
    public static let mostDifferences = 1_000

    /// The index of the source at the start of the comparison.
    public internal(set) var index: UInt64 = 0
    /// The compared revision of the destination.
    public internal(set) var revision: Int64 = 0
    /// How many keys of the source were compared.
    public internal(set) var keys = 0
    public internal(set) var differenceCount = 0
    /// The first differences, in key order.
    public internal(set) var differences: [Difference] = []
    /// Whether a client changed the source during the comparison, so that differences may be changes that are not
    /// written yet.
    ///
    /// Expired nodes are ignored, because nodes also expire when all writers are stopped.
    public internal(set) var sourceMoved = false
    /// The hidden nodes that were compared.
    ///
    /// Other hidden nodes cannot be found.
    public internal(set) var hidden: Set<EtcdV2Path> = []
    /// How many keys or values contain U+FFFD.
    ///
    /// These may be bytes that are not UTF-8, which the v2 API cannot show.
    public internal(set) var doubtful = 0

    /// Whether there is no difference.
    public var isEqual: Bool { differenceCount == 0 }
    /// Whether the result proves that the destination is complete: there is no difference, and no client writes to the
    /// source.
    public var isProof: Bool { isEqual && !sourceMoved }

    mutating func add(_ kind: Difference.Kind, _ key: [UInt8], _ path: EtcdV2Path?) {
        differenceCount += 1
        if differences.count < Self.mostDifferences { differences.append(Difference(kind: kind, key: key, path: path)) }
    }
}

extension EtcdV2Replication {
    /// The tolerated difference of expiration times in seconds, because both stores report whole seconds.
    private static let tolerance: Int64 = 3

    /// Reads the whole tree again and compares it with the destination, key by key.
    ///
    /// Memory is limited to a few pages.
    ///
    /// The result is a proof only if no client writes to the source. Otherwise it reports
    /// `EtcdV2Comparison.sourceMoved`.
    ///
    /// - Throws: `ReplicationError`, with `compacted` if the destination was compacted during the comparison. Then
    ///   start it again.
    public func compare(
        report: @Sendable (EtcdV2Comparison) -> Void = { _ in }
    ) async throws -> EtcdV2Comparison {
        do {
            return try await compared(report)
        } catch {
            try Task.checkCancellation()
            throw explained(error)
        }
    }

    private func compared(_ report: @Sendable (EtcdV2Comparison) -> Void) async throws -> EtcdV2Comparison {
        var result = EtcdV2Comparison()
        let base = try await writer.checkpoint()?.value.base ?? 0
        if let stored = try await writer.get(EtcdV2HiddenList.key(name)) {
            result.hidden = EtcdV2HiddenList.decode(stored.value)
        }
        result.hidden.formUnion(options.hiddenPaths.flatMap(\.hiddenRoots))
        result.index = try await source.index(isQuorum: true).index
        var leases: [Int64: Int64?] = [:]
        for rule in mapping.rules {
            var expiration: Timestamp?
            for path in rule.source.ancestors + [rule.source] where !path.isRoot {
                guard let (node, _) = try await EtcdV2TreeReader.get(path, source, result.index) else { break }
                expiration = EtcdV2TreeReader.earliest(expiration, node.expiration)
            }
            let merge = EtcdV2Merge(
                client: source, destination: destination, mapping: mapping, rule: rule, directory: rule.source,
                expiration: expiration, hidden: result.hidden, minimumIndex: result.index)
            result.revision = try await merge.run { finding, _ in
                switch finding {
                case .directory: break
                case .wanted(let entry, let key, let pair):
                    try await compare(entry, key, pair, &result, &leases)
                    if result.keys % 1_000 == 0 { report(result) }
                case .unwanted(let pair):
                    guard pair.modRevision > base else { return }
                    // A key that expires soon may already be deleted at the source, but not yet at the destination.
                    if pair.lease != 0 {
                        let second = try await self.second(pair.lease, &leases)
                        if (second ?? 0) - source.clock.now.secondsSinceEpoch <= Self.tolerance { return }
                    }
                    result.add(.unexpected, pair.key, nil)
                }
            }
        }
        result.sourceMoved = try await moved(from: result.index, to: try await source.index(isQuorum: true).index)
        report(result)
        return result
    }

    /// Whether a client made any change between two indexes.
    ///
    /// Expired nodes are ignored.
    ///
    /// An index without an event counts as a change: it may be a renewed time to live, which only a client causes.
    func moved(from start: UInt64, to end: UInt64) async throws -> Bool {
        var reached = start
        while reached < end {
            do {
                let found = try await source.historyEvent(from: reached + 1, grace: options.grace)
                guard let event = found.event, event.index == reached + 1, event.action == .expire else { return true }
                reached = event.index
            } catch {
                guard error.code == .indexCleared else { throw error }
                return true
            }
        }
        return false
    }

    private func compare(
        _ entry: EtcdV2Entry, _ key: [UInt8], _ pair: KeyValue?, _ result: inout EtcdV2Comparison,
        _ leases: inout [Int64: Int64?]
    ) async throws {
        result.keys += 1
        let value = entry.node.value ?? []
        if entry.path.isDamaged || value.containsReplacement { result.doubtful += 1 }
        let ending = entry.expiration.map(EtcdV2Leases.second)
        guard let pair else {
            if let ending, ending - source.clock.now.secondsSinceEpoch <= Self.tolerance { return }
            return result.add(.missing, key, entry.path)
        }
        guard pair.value == value else { return result.add(.value, key, entry.path) }
        guard ending != nil || pair.lease != 0 else { return }
        let second = pair.lease == 0 ? nil : try await self.second(pair.lease, &leases)
        if let ending, let second, abs(second - ending) <= Self.tolerance { return }
        result.add(.expiration, key, entry.path)
    }

    /// The second in which a lease ends, by the clock of the source; nil if the lease no longer exists.
    private func second(_ lease: Int64, _ known: inout [Int64: Int64?]) async throws -> Int64? {
        if let second = known[lease] { return second }
        let status = try await writer.perform { (client) throws(EtcdError) in try await client.leaseTimeToLive(lease) }
        let second = status.exists ? (source.clock.now + status.remaining).secondsSinceEpoch : nil
        known[lease] = .some(second)
        return second
    }
}
