import Synchronization

/// Decides which segments of a change log are stored with one request.
///
/// Other writes ask for the object before and afterwards, because a server can ignore the condition or the lock of a
/// request. A server that has refused to store a segment twice obeys the condition. Its locks are still checked regularly.
final class WriteTrust: Sendable {
    enum Care: Equatable {
        /// Ask before and afterwards.
        case full
        /// The same, and then send the object again.
        case trial
        case none
    }

    /// The number of the segment that is sent twice; a trial does not pay for a short series.
    private static let trial: Int = 8
    /// Each such segment gets all checks.
    private static let sample: Int = 128

    private let state: Mutex<(count: Int, obeys: Bool?)> = Mutex((0, nil))

    /// The care for the next segment.
    func next() -> Care {
        state.withLock { state in
            state.count += 1
            guard let obeys = state.obeys else { return state.count % Self.sample == Self.trial ? .trial : .full }
            return obeys && !state.count.isMultiple(of: Self.sample) ? .none : .full
        }
    }

    func note(obeys: Bool) { state.withLock { $0.obeys = obeys } }
}
