public import Archive
public import Etcd

/// Compares the selected keys of two clusters: key, value, lease and count, in constant memory.
///
/// Both clusters are read at fixed revisions, as two streams of pages in key order, so clients can write to both at the
/// same time. Each revision of a destination that `CopyReplication` created matches one revision of the source
/// (`CopyCheckpoint`). Such a comparison therefore never reports changes that the copy has not written yet.
public struct KeyspaceComparison: Sendable {
    public struct Options: Sendable {
        /// How both clusters are read.
        public var reading = CopyReplication.defaultReading
        /// The maximum number of listed differences.
        ///
        /// All differences are counted.
        public var listedDifferences = 1_000
        /// Whether leases are compared.
        ///
        /// The IDs are compared if a copy created them, otherwise only whether a lease exists.
        public var comparesLeases = true
        /// Whether leases must have the same ID without a copy, as after an exact migration.
        public var requiresSameLeases = false
        /// What may be asked of the source.
        public var care: MemberCare = MemberCare()
        /// The time limit of one request.
        public var timeout: Duration = .seconds(15)

        public init() {}
    }

    let walk: ComparisonWalk
    private let options: Options

    /// Creates a comparison.
    ///
    /// It sends no request yet.
    ///
    /// - Parameters:
    ///   - source: the first cluster.
    ///   - destination: the second cluster.
    ///   - name: the name of the `CopyReplication` that created the destination; nil if it was created in another way.
    ///   - selection: the compared keys and their names at the destination.
    ///   - options: the other settings.
    public init(
        source: EtcdEndpoints, destination: EtcdEndpoints, name: String?, selection: KeySelection = .everything,
        options: Options = Options()
    ) {
        walk = ComparisonWalk(
            source: ReadOnlySource(endpoints: source, timeout: options.timeout, care: options.care),
            destination: CopyDestination(
                endpoints: destination, state: CopyState(name ?? ""), timeout: options.timeout),
            selection: selection, reading: options.reading, isCopy: name != nil)
        self.options = options
    }

    /// Compares the two clusters.
    ///
    /// - Parameters:
    ///   - sourceRevision: the revision of the source; nil for the one that matches the destination, or for the latest
    ///     without a copy.
    ///   - targetRevision: the revision of the destination; nil for the latest.
    ///   - report: receives the progress after every page.
    /// - Returns: the result, also if there are differences.
    /// - Throws: `ReplicationError`, with `compacted` if a revision was compacted during the comparison (start it
    ///   again), with `unavailable` if the copy is not complete yet or a cluster does not answer.
    public func run(
        sourceRevision: Int64? = nil, targetRevision: Int64? = nil,
        report: @escaping @Sendable (ComparisonProgress) -> Void = { _ in }
    ) async throws -> KeyspaceComparisonResult {
        let pin = try await walk.pin(sourceRevision, targetRevision)
        var result = KeyspaceComparisonResult(
            sourceID: pin.sourceID, sourceRevision: pin.sourceRevision, targetRevision: pin.targetRevision,
            selection: walk.selection)
        try await walk.walk(pin, report: report, differences: { result.differenceCount }) { item, pair in
            if pair.source != nil { result.sourceKeys += 1 }
            if pair.target != nil { result.targetKeys += 1 }
            if isLeftAlone(changedAt: pair.target?.modRevision, isAtSource: pair.source != nil, pin) {
                result.keptKeys += 1
                if pair.source != nil { result.uncomparedKeys += 1 }
                return
            }
            guard let kind = difference(pair, pin) else { return }
            result.counts[kind, default: 0] += 1
            guard result.differences.count < options.listedDifferences else { return }
            result.differences.append(
                KeyspaceDifference(
                    kind: kind, key: pair.sourceKey(item), sourceRevision: pair.source?.modRevision ?? 0,
                    targetRevision: pair.target?.modRevision ?? 0))
        }
        return result
    }

    /// Whether the conflict policy of the copy leaves this key of the destination unchanged.
    private func isLeftAlone(changedAt revision: Int64?, isAtSource: Bool, _ pin: ComparisonWalk.Pin) -> Bool {
        guard let revision, let checkpoint = pin.checkpoint, revision <= checkpoint.base else { return false }
        return checkpoint.policy == .keep || (checkpoint.policy == .overwrite && !isAtSource)
    }

    /// How one key differs; nil if it is equal, or if the copy leaves it unchanged.
    func difference(_ source: KeyValue?, _ target: KeyValue?, _ pin: ComparisonWalk.Pin) -> KeyspaceDifference.Kind? {
        guard !isLeftAlone(changedAt: target?.modRevision, isAtSource: source != nil, pin) else { return nil }
        guard let source else { return target == nil ? nil : .unexpected }
        guard let target else { return .missing }
        return source.value == target.value ? difference(ofLease: source.lease, target.lease, pin) : .value
    }

    private func difference(_ pair: KeyspaceMerge.Pair, _ pin: ComparisonWalk.Pin) -> KeyspaceDifference.Kind? {
        guard let source = pair.source else { return .unexpected }
        guard let target = pair.target else { return .missing }
        if !source.value.isSame(as: target.value) { return .value }
        return difference(ofLease: source.lease, target.lease, pin)
    }

    private func difference(
        ofLease source: Int64, _ target: Int64, _ pin: ComparisonWalk.Pin
    ) -> KeyspaceDifference.Kind? {
        guard options.comparesLeases, source != target || pin.checkpoint != nil else { return nil }
        if let carried = pin.leases[source] { return carried == target ? nil : .lease }
        if options.requiresSameLeases { return source == target ? nil : .lease }
        return (source == 0) == (target == 0) ? nil : .lease
    }
}

extension KeyspaceMerge.Pair {
    /// The name of the key at the source, even if it exists only at the destination.
    func sourceKey(_ item: KeySelection.Item) -> [UInt8] {
        if let source { return [UInt8](source.key) }
        guard let target else { return [] }
        return item.prefix + target.key.dropFirst(item.target.count)
    }
}
