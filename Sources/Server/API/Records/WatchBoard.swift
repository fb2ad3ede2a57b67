import Synchronization

/// The open watch streams.
///
/// It counts them and calls each one regularly, so that no stream needs its own timer.
final class WatchBoard: Sendable {
    private let streams = Mutex<[ObjectIdentifier: ServedWatch]>([:])

    var count: Int { streams.withLock(\.count) }

    func add(_ stream: ServedWatch) {
        streams.withLock { $0[ObjectIdentifier(stream)] = stream }
    }

    func remove(_ stream: ServedWatch) {
        streams.withLock { _ = $0.removeValue(forKey: ObjectIdentifier(stream)) }
    }

    /// Ends the streams whose timeout has passed, and sends due bookmarks.
    func tick(at now: ContinuousClock.Instant) {
        for stream in streams.withLock({ Array($0.values) }) { stream.tick(at: now) }
    }
}
