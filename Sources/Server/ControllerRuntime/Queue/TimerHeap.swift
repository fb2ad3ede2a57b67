/// Timers in the order in which they are due: a binary heap from which each timer can be removed.
struct TimerHeap<Key: Sendable, Instant: InstantProtocol>: Sendable {
    struct ID: Hashable, Sendable {
        let moment: Instant
        fileprivate let number: UInt64
    }

    private var heap: [(id: ID, key: Key)] = []
    /// Removed timers; they stay in the heap until they are due or the heap is cleaned up.
    private var removed: Set<ID> = []
    private var lastNumber: UInt64 = 0

    var count: Int { heap.count - removed.count }

    /// When the next timer is due.
    var earliest: Instant? { heap.first?.id.moment }

    mutating func insert(_ key: Key, at moment: Instant) -> ID {
        lastNumber += 1
        let id = ID(moment: moment, number: lastNumber)
        heap.append((id, key))
        siftUp(heap.count - 1)
        return id
    }

    /// Removes a timer, which must be active.
    mutating func remove(_ id: ID) {
        removed.insert(id)
        dropRemovedFirst()
        if removed.count > 64 && removed.count * 2 > heap.count { sweep() }
    }

    /// Removes a timer that is due at `now` and returns its key; timers due at the same moment keep their order.
    mutating func takeDue(at now: Instant) -> Key? {
        guard let first = heap.first, first.id.moment <= now else { return nil }
        dropFirst()
        dropRemovedFirst()
        return first.key
    }

    /// Removes inactive timers from the top, so that the first timer is always active.
    private mutating func dropRemovedFirst() {
        while let first = heap.first, removed.remove(first.id) != nil { dropFirst() }
    }

    private mutating func sweep() {
        let kept = heap.filter { !removed.contains($0.id) }
        removed = []
        // A sorted array is a valid heap.
        heap = kept.sorted { Self.precedes($0.id, $1.id) }
    }

    private mutating func dropFirst() {
        heap.swapAt(0, heap.count - 1)
        heap.removeLast()
        var parent = 0
        while true {
            var least = parent
            for child in (2 * parent + 1)...(2 * parent + 2)
            where child < heap.count && Self.precedes(heap[child].id, heap[least].id) {
                least = child
            }
            guard least != parent else { return }
            heap.swapAt(parent, least)
            parent = least
        }
    }

    private mutating func siftUp(_ index: Int) {
        var child = index
        while child > 0, case let parent = (child - 1) / 2, Self.precedes(heap[child].id, heap[parent].id) {
            heap.swapAt(child, parent)
            child = parent
        }
    }

    private static func precedes(_ left: ID, _ right: ID) -> Bool {
        left.moment == right.moment ? left.number < right.number : left.moment < right.moment
    }
}
