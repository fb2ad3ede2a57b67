import Synchronization

/// The counters of the engine.
///
/// Its thread writes them, and every thread can read them.
final class EngineCounters: Sendable {
    let attempts = Atomic<Int>(0)
    let connectionsOpened = Atomic<Int>(0)
    let connectionsClosed = Atomic<Int>(0)
    let ridersWithoutConnection = Atomic<Int>(0)
    let repeats = Atomic<Int>(0)
    let lastStall: Mutex<ContinuousClock.Instant?> = Mutex(nil)
}

/// The statistics of an engine since its creation.
public struct HTTPEngineStatistics: Sendable, Hashable {
    /// The number of attempts.
    ///
    /// It is higher than the number of calls if some were retried.
    public var attempts: Int
    public var connectionsOpened: Int
    /// The number of open connections, including idle ones.
    public var openConnections: Int
    /// The number of attempts that started again because the server had not got or not taken the request.
    public var ridersWithoutConnection: Int
    /// The number of idempotent calls that were sent again because their connection broke.
    public var repeats: Int
}
