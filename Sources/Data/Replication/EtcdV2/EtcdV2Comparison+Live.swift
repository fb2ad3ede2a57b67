extension EtcdV2Replication {
    /// Compares while clients write to the source, which changes some keys during each comparison.
    ///
    /// The comparison is repeated, and a key counts as different only if it differed each time.
    ///
    /// - Throws: the errors of `compare`.
    public func compareLive(attempts: Int = 10) async throws -> EtcdV2Comparison {
        var result = try await compare()
        for _ in 1..<attempts where result.isDoubtful { result = result.confirmed(by: try await compare()) }
        return result
    }
}

extension EtcdV2Comparison {
    /// Whether the differences may be changes that were not written yet.
    ///
    /// Differences that are not listed cannot be confirmed.
    var isDoubtful: Bool { !isEqual && sourceMoved && differenceCount == differences.count }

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
