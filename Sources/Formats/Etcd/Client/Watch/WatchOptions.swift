public struct WatchOptions: Sendable, Hashable {
    public enum Events: Sendable, Hashable {
        /// Writes and deletions.
        case all
        case puts
        case deletions
    }

    public var events: Events
    /// Whether events contain the previous value of the key.
    public var includesPrevious: Bool
    /// Whether empty batches report up to which revision there was no change.
    ///
    /// Only members that send this report in order with the events deliver it (etcd 3.4.25, 3.5.8 and later). On older
    /// members it would be wrong.
    public var reportsProgress: Bool

    public init(events: Events = .all, includesPrevious: Bool = false, reportsProgress: Bool = false) {
        self.events = events
        self.includesPrevious = includesPrevious
        self.reportsProgress = reportsProgress
    }
}
