internal import Etcd

extension EtcdV2Replication {
    /// Compares while clients write to the source, which changes some keys during each comparison.
    ///
    /// The comparison is repeated, and a key counts as different only if it differed each time. The replication may be
    /// late, so before each repetition `catchUp` waits until the destination has the given index of the source.
    ///
    /// - Throws: the errors of `compare` and of `catchUp`.
    public func compareLive(
        attempts: Int = 10, catchUp: (UInt64) async throws -> Void = { _ in }
    ) async throws -> EtcdV2Comparison {
        var result: EtcdV2Comparison = try await compare()
        for attempt in 1..<attempts where attempt == 1 ? !result.isEqual : result.isDoubtful {
            let index: UInt64 = try await source.index(isQuorum: true).index
            try await catchUp(index)
            var later: EtcdV2Comparison = try await compare()
            if !later.sourceMoved { later.sourceMoved = try await moved(from: index, to: later.index) }
            result = result.isListed ? result.confirmed(by: later) : later
        }
        return result
    }
}

extension EtcdV2Comparison {
    /// Whether the differences may be changes that were not written yet.
    ///
    /// Differences that are not listed cannot be confirmed.
    var isDoubtful: Bool { !isEqual && sourceMoved && isListed }

    /// Whether all differences are listed.
    var isListed: Bool { differenceCount == differences.count }

    /// The result of a later comparison with only those differences that this one has too.
    func confirmed(by later: EtcdV2Comparison) -> EtcdV2Comparison {
        let keys = Set(differences.map(\.key))
        var result = later
        result.differences = later.differences.filter { keys.contains($0.key) }
        // Of the differences that are not listed, at most all are confirmed.
        let unlisted = later.differenceCount - later.differences.count
        result.differenceCount = min(differenceCount, result.differences.count + unlisted)
        return result
    }
}
