import Synchronization

/// The last observed state, for the error message at the time limit.
final class LastSeen: Sendable {
    private let last: Mutex<String> = Mutex("its state is unknown")

    var text: String { last.withLock { $0 } }

    /// Stores a state and returns whether it differs from the last one.
    @discardableResult
    func replace(with text: String) -> Bool {
        last.withLock { last in
            defer { last = text }
            return last != text
        }
    }
}
