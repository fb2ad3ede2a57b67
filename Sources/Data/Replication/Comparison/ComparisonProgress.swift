public struct ComparisonProgress: Sendable, Hashable {
    public var keysCompared = 0
    /// How many keys the source has; 0 while this is unknown.
    public var keysTotal = 0
    public var differences = 0
}
