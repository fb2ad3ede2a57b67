/// A receiver of changes that needs no waiting task, so that thousands of idle watches use little memory.
///
/// The store never holds a lock when it calls a receiver, and expects each call to return soon. One task calls
/// ``receive(_:after:upTo:)`` and ``fellBehind(after:)``; another task may call ``watchEnded()`` at the same time.
public protocol WatchReceiver: AnyObject, Sendable {
    /// Receives all new events up to a revision.
    ///
    /// A receiver that cannot store the events must end its registration and continue with
    /// ``RecordWatch/iterator(after:)``.
    ///
    /// - Parameters:
    ///   - events: The events in order; a bookmark only if it was requested.
    ///   - former: The revision up to which all events were received before.
    ///   - revision: The revision up to which the events are now complete.
    func receive(_ events: [RecordWatchEvent], after former: Int64, upTo revision: Int64)

    /// Reports that the next changes are no longer in memory. The registration has ended; the receiver must read on
    /// itself.
    ///
    /// - Parameter revision: The revision up to which all events were received.
    func fellBehind(after revision: Int64)

    /// Reports that the store was closed. The registration has ended, and no more events follow.
    func watchEnded()
}

/// The result of registering a receiver.
public enum WatchParking: Sendable {
    /// The receiver is registered and gets all later changes.
    case parked
    /// There are newer changes, which must be read first.
    case newer
    /// The store was closed.
    case ended
}
