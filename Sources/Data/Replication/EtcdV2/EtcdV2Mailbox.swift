internal import Etcd
import Synchronization

/// Passes changes from the task that receives them to the task that writes them, and limits how many can wait.
///
/// Only one task may take items. Of the tasks that add items, at most one may have to wait for space.
final class EtcdV2Mailbox<Item: Sendable>: Sendable {
    private struct State {
        var items: [Item] = []
        var byteCount = 0
        var end: (any Error)?
    }

    private let limit: Int
    private let state = Mutex(State())
    private let arrived = Wakeup()
    private let emptied = Wakeup()

    /// Creates a mailbox with a limit in bytes.
    ///
    /// One item may exceed the limit.
    init(limit: Int) {
        self.limit = limit
    }

    var isEmpty: Bool { state.withLock { $0.items.isEmpty } }

    /// Adds items after it waited for space.
    func put(_ items: [Item], byteCount: Int) async {
        while state.withLock({ $0.byteCount >= limit }), !Task.isCancelled { await emptied.wait() }
        state.withLock { state in
            state.items += items
            state.byteCount += byteCount
        }
        arrived.wake()
    }

    /// Makes `take` throw an error after it returned all items.
    func fail(_ error: any Error) {
        state.withLock { if $0.end == nil { $0.end = error } }
        arrived.wake()
    }

    /// Wakes a waiting reader without a new item.
    func nudge() { arrived.wake() }

    /// Waits for a new item, an error or a call of `nudge`.
    func wait() async { await arrived.wait() }

    /// Takes all items without waiting.
    func take() throws -> [Item] {
        let items = try state.withLock { state in
            if state.items.isEmpty, let end = state.end { throw end }
            defer {
                state.items = []
                state.byteCount = 0
            }
            return state.items
        }
        emptied.wake()
        return items
    }
}
