public import Archive
public import Etcd
internal import Kubernetes

/// Compares the objects in two Kubernetes registries.
///
/// It counts the objects for each resource and namespace, and compares the identity, generation and content of each
/// object without the resource version. Unlike `KeyspaceComparison` it compares the meaning instead of the bytes, so it
/// also supports destinations whose objects were written again by an API server. It also reads at fixed revisions, and
/// its memory grows only with the number of resources and namespaces.
public struct KubernetesComparison: Sendable {
    private let walk: ComparisonWalk
    private let prefix: [UInt8]
    private let listedDifferences: Int

    /// Creates a comparison.
    ///
    /// It sends no request yet.
    ///
    /// - Parameters:
    ///   - source: the first cluster.
    ///   - destination: the second cluster.
    ///   - name: the name of the `CopyReplication` that created the destination; nil if it was created in another way.
    ///   - selection: the compared keys and their names at the destination; only keys of the registry are used.
    ///   - registry: the prefix of the registry: `/registry/`, or the `--etcd-prefix` of the API server with a slash at
    ///     the end.
    ///   - listedDifferences: the maximum number of listed differences; all differences are counted.
    ///   - care: what may be asked of the source.
    /// - Throws: `ReplicationError` with `unsupported` if no key of the registry is selected.
    public init(
        source: EtcdEndpoints, destination: EtcdEndpoints, name: String?, selection: KeySelection = .everything,
        registry: String = "/registry/", listedDifferences: Int = 1_000, care: MemberCare = MemberCare()
    ) throws(ReplicationError) {
        let timeout = Duration.seconds(15)
        walk = ComparisonWalk(
            source: ReadOnlySource(endpoints: source, timeout: timeout, care: care),
            destination: CopyDestination(endpoints: destination, state: CopyState(name ?? ""), timeout: timeout),
            selection: try selection.narrowed(to: registry),
            reading: CopyReplication.defaultReading, isCopy: name != nil)
        prefix = [UInt8](registry.utf8)
        self.listedDifferences = listedDifferences
    }

    /// Compares the two registries.
    ///
    /// See `KeyspaceComparison.run`.
    public func run(
        sourceRevision: Int64? = nil, targetRevision: Int64? = nil,
        report: @escaping @Sendable (ComparisonProgress) -> Void = { _ in }
    ) async throws -> KubernetesComparisonResult {
        let pin = try await walk.pin(sourceRevision, targetRevision)
        var result = KubernetesComparisonResult(
            sourceID: pin.sourceID, sourceRevision: pin.sourceRevision, targetRevision: pin.targetRevision)
        try await walk.walk(pin, report: report, differences: { result.differenceCount }) { item, pair in
            note(pair, item, &result)
        }
        return result
    }

    private func note(
        _ pair: KeyspaceMerge.Pair, _ item: KeySelection.Item, _ result: inout KubernetesComparisonResult
    ) {
        let source = pair.source.flatMap { ObjectFingerprint(stored: [UInt8]($0.value)) }
        let isSame = pair.source.map { left in pair.target.map { left.value.isSame(as: $0.value) } ?? false } ?? false
        let target = isSame ? source : pair.target.flatMap { ObjectFingerprint(stored: [UInt8]($0.value)) }
        let key = pair.sourceKey(item)
        let place = KubernetesPlace(String(decoding: key.dropFirst(prefix.count), as: UTF8.self)[...], source ?? target)
        if pair.source != nil, source == nil { result.undecodable += 1 }
        let kind = isSame ? nil : difference(pair, source, target)
        result.tallies[place, default: KubernetesComparisonResult.Tally()].source += pair.source == nil ? 0 : 1
        result.tallies[place]?.target += pair.target == nil ? 0 : 1
        guard let kind else { return }
        result.tallies[place]?.differing += 1
        result.counts[kind, default: 0] += 1
        if result.differences.count < listedDifferences {
            result.differences.append(KubernetesDifference(kind: kind, place: place, key: key))
        }
    }

    private func difference(
        _ pair: KeyspaceMerge.Pair, _ source: ObjectFingerprint?, _ target: ObjectFingerprint?
    ) -> KubernetesDifference.Kind? {
        if pair.target == nil { return .missing }
        if pair.source == nil { return .unexpected }
        guard let source, let target else { return .bytes }
        if source.uid != target.uid || source.name != target.name || source.namespace != target.namespace {
            return .identity
        }
        if source.generation != target.generation { return .generation }
        return source.content == target.content ? nil : .content
    }
}
