/// What a comparison of the members' data may cost them.
public enum ComparisonEffort: Sendable, Equatable {
    /// All members hash their data now.
    case full
    /// They hash their data if `ComparisonBudget` allows it.
    case limited
    /// As `limited`, but hashes from a compaction within this interval are enough (`CompactionChoice`).
    case sparing(interval: Duration)
}
