public import Model

public struct KeyspaceComparisonResult: Sendable, Hashable {
    public var sourceID: ClusterID
    public var sourceRevision: Int64
    /// The compared revision of the destination.
    public var targetRevision: Int64
    public var selection: KeySelection
    public var sourceKeys = 0
    /// How many keys the destination has in the selected key ranges.
    public var targetKeys = 0
    /// How many keys of the destination were skipped.
    ///
    /// They existed before the copy, and its conflict policy leaves them unchanged.
    public var keptKeys = 0
    /// How many keys of the source were not compared for this reason.
    ///
    /// Their values may exist only at the source.
    public var uncomparedKeys = 0
    /// The number of differences of each kind, without kinds that did not occur.
    public var counts: [KeyspaceDifference.Kind: Int] = [:]
    /// The first differences in key order, up to the limit in the options.
    public var differences: [KeyspaceDifference] = []

    public var differenceCount: Int { counts.values.reduce(0, +) }

    /// Whether there is no difference.
    public var isEqual: Bool { counts.isEmpty }

    /// The proof for the source; nil if there are differences or some keys of the source were not compared.
    public var proof: ComparisonProof? {
        guard isEqual, uncomparedKeys == 0 else { return nil }
        return ComparisonProof(sourceID: sourceID, sourceRevision: sourceRevision, selection: selection)
    }
}
