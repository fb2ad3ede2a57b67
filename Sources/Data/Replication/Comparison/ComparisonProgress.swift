/// The progress of a comparison.
public struct ComparisonProgress: Sendable, Hashable {
    /// How many keys of the source were compared.
    public var keysCompared = 0
    /// How many keys the source has; 0 while this is unknown.
    public var keysTotal = 0
    /// How many differences were found.
    public var differences = 0
}
