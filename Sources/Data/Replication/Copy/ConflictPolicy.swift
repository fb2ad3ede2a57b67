/// What a copy does with keys that already exist in the target key ranges.
public enum ConflictPolicy: String, Sendable, Hashable, CaseIterable {
    /// The copy does not start if the destination has any key there.
    case refuse = "Refuse"
    /// The keys of the source replace existing keys. Keys that the source does not have stay unchanged.
    case overwrite = "Overwrite"
    /// Existing keys stay unchanged.
    case keep = "Keep"
}
