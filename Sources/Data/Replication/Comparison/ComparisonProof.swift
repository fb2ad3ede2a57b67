public import Model

/// Proves that the destination contains the selected keys of a source at one revision.
///
/// A comparison without differences creates the proof. It can also be created again from stored values.
public struct ComparisonProof: Sendable, Hashable {
    public let sourceID: ClusterID
    public let sourceRevision: Int64
    public let selection: KeySelection

    /// Creates the proof again from the stored result of a comparison.
    ///
    /// The comparison must have found no difference and compared all selected keys of the source. A copy with the
    /// conflict policy Keep that met existing keys proves nothing about the source's values of these keys.
    public init(sourceID: ClusterID, sourceRevision: Int64, selection: KeySelection) {
        self.sourceID = sourceID
        self.sourceRevision = sourceRevision
        self.selection = selection
    }
}
