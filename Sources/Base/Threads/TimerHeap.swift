/// Values that wait for an instant: a binary heap from which each timer can be removed.
///
/// Timers of the same instant keep their order. The code is inlinable, because each call and each turn of a gateway
/// uses it.
public struct TimerHeap<Value, Instant: Comparable & Sendable> {
    /// One timer.
    public struct ID: Sendable {
        public let instant: Instant
        @usableFromInline let number: UInt64
        /// The index into `slots`, which a later timer uses again.
        @usableFromInline let slot: Int

        @inlinable init(instant: Instant, number: UInt64, slot: Int) {
            self.instant = instant
            self.number = number
            self.slot = slot
        }

        @inlinable func precedes(_ other: ID) -> Bool {
            instant == other.instant ? number < other.number : instant < other.instant
        }
    }

    @usableFromInline var heap: [ID] = []
    /// For each slot, the index into `heap` and the value; the value is nil while the slot is free.
    @usableFromInline var slots: [(position: Int, value: Value?)] = []
    @usableFromInline var freeSlots: [Int] = []
    @usableFromInline var lastNumber: UInt64 = 0

    @inlinable public init() {}

    @inlinable public var count: Int { heap.count }

    /// When the next timer is due.
    @inlinable public var earliest: Instant? { heap.first?.instant }

    @discardableResult
    @inlinable public mutating func insert(_ value: Value, at instant: Instant) -> ID {
        lastNumber += 1
        let id: ID = ID(instant: instant, number: lastNumber, slot: freeSlots.popLast() ?? slots.count)
        if id.slot == slots.count { slots.append((0, value)) } else { slots[id.slot].value = value }
        heap.append(id)
        settle(id, from: heap.count - 1)
        return id
    }

    /// Removes a timer and returns its value; nil if the timer was already removed.
    @discardableResult
    @inlinable public mutating func remove(_ id: ID) -> Value? {
        let position: Int = slots[id.slot].position
        guard position < heap.count, heap[position].number == id.number else { return nil }
        let last: ID = heap.removeLast()
        if position < heap.count { settle(last, from: position) }
        freeSlots.append(id.slot)
        return slots[id.slot].value.take()
    }

    /// Removes the earliest timer if it is due, and returns its value.
    @inlinable public mutating func takeDue(at now: Instant) -> Value? {
        guard let first = heap.first, first.instant <= now else { return nil }
        return remove(first)
    }

    /// Moves a gap in the heap up or down until the timer fits there.
    @inlinable mutating func settle(_ id: ID, from start: Int) {
        var gap: Int = start
        while gap > 0, case let parent = (gap - 1) / 2, id.precedes(heap[parent]) {
            place(heap[parent], at: gap)
            gap = parent
        }
        while case var child = 2 * gap + 1, child < heap.count {
            if child + 1 < heap.count, heap[child + 1].precedes(heap[child]) { child += 1 }
            guard heap[child].precedes(id) else { break }
            place(heap[child], at: gap)
            gap = child
        }
        place(id, at: gap)
    }

    @inlinable mutating func place(_ id: ID, at position: Int) {
        heap[position] = id
        slots[id.slot].position = position
    }
}

extension TimerHeap: Sendable where Value: Sendable {}
