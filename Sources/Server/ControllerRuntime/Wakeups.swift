public import Model
public import Store
import Synchronization

/// Wakes the loop of a record from anywhere in the controller.
///
/// Loops, jobs and reconcilers share one instance, so that they need not know each other. A wake-up has no content: the
/// loop reads the whole record. Without a loop for the kind, it has no effect.
public final class Wakeups: Sendable {
    private let listeners = Mutex<[String: @Sendable (RecordID) -> Void]>([:])

    /// Creates an instance without loops.
    public init() {}

    /// Requests a pass over the record.
    public func wake(_ id: RecordID) {
        listeners.withLock { $0[id.kind.name] }?(id)
    }

    /// Requests a pass over the record.
    public func wake(_ record: some Resource) {
        wake(RecordID(of: record))
    }

    /// Registers the loop of a kind.
    func listen(for kind: Kind, _ body: @escaping @Sendable (RecordID) -> Void) {
        listeners.withLock { $0[kind.name] = body }
    }
}
