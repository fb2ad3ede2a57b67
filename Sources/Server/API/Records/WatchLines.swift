import Synchronization

/// A cache of the newest lines of watches, encoded once for all clients with the same format.
///
/// A change is sent to thousands of streams at about the same time. The first stream encodes it under the lock, and all
/// others share the same bytes in their queues.
final class WatchLines: Sendable {
    /// The identity of a line.
    ///
    /// The store revision identifies the change for all kinds; the event type depends on the selectors of the watch.
    struct Key: Hashable {
        let revision: Int64
        let type: WatchLineWriter.EventType
        let form: RecordForm
        let hasColumns: Bool
    }

    private struct State {
        var lines: [Key: [UInt8]] = [:]
        var order: [Key] = []
        var size = 0
    }

    /// The largest number of cached lines, and of their bytes.
    private let countLimit: Int
    private let sizeLimit: Int
    private let state = Mutex(State())

    init(countLimit: Int = 256, sizeLimit: Int = 4 << 20) {
        self.countLimit = countLimit
        self.sizeLimit = sizeLimit
    }

    /// The number of cached lines, and of their bytes.
    var figures: (count: Int, size: Int) { state.withLock { ($0.lines.count, $0.size) } }

    /// Returns the cached line of a key, or caches the line that `make` returns.
    func line(_ key: Key, _ make: () -> [UInt8]) -> [UInt8] {
        state.withLock { state in
            if let known = state.lines[key] { return known }
            let line = make()
            state.lines[key] = line
            state.order.append(key)
            state.size += line.count
            while state.order.count > countLimit || state.size > sizeLimit, state.order.count > 1 {
                // The array is short, so removing its first element is cheap.
                let oldest = state.order.removeFirst()
                state.size -= state.lines.removeValue(forKey: oldest)?.count ?? 0
            }
            return line
        }
    }
}
