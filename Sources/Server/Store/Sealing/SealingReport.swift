/// The records that were encrypted again when a store was opened.
public struct SealingReport: Sendable, Equatable {
    /// The number of rows, in records and history, that were unencrypted or used older keys.
    public internal(set) var rows = 0
    /// Whether the former data of these rows was removed from the file; if not, the next opening removes it.
    public internal(set) var isSwept = true
}
