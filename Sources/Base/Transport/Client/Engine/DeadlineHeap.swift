/// A binary heap of the transfers of both protocols with a deadline, the earliest first.
///
/// Each transfer stores its position (`heapIndex`), so it can be removed from the middle. In the usual case a call ends
/// before its deadline and leaves no entry.
struct DeadlineHeap {
    private var entries: [(instant: ContinuousClock.Instant, transfer: Transfer)] = []

    var earliest: ContinuousClock.Instant? { entries.first?.instant }

    var count: Int { entries.count }

    mutating func set(_ transfer: Transfer, to instant: ContinuousClock.Instant) {
        if let index = transfer.heapIndex {
            entries[index].instant = instant
            restore(at: index)
        } else {
            transfer.heapIndex = entries.count
            entries.append((instant, transfer))
            restore(at: entries.count - 1)
        }
    }

    /// Removes a transfer, if it has a deadline.
    mutating func remove(_ transfer: Transfer) {
        guard let index = transfer.heapIndex else {
            return
        }
        swap(index, entries.count - 1)
        entries.removeLast()
        transfer.heapIndex = nil
        if index < entries.count {
            restore(at: index)
        }
    }

    /// Removes and returns the earliest transfer if its deadline has passed.
    mutating func popFirst(until now: ContinuousClock.Instant) -> Transfer? {
        guard let first = entries.first, first.instant <= now else {
            return nil
        }
        remove(first.transfer)
        return first.transfer
    }

    private mutating func restore(at start: Int) {
        var index = start
        while index > 0, entries[index].instant < entries[(index - 1) / 2].instant {
            swap(index, (index - 1) / 2)
            index = (index - 1) / 2
        }
        while true {
            var least = index
            for child in [2 * index + 1, 2 * index + 2]
            where child < entries.count && entries[child].instant < entries[least].instant {
                least = child
            }
            guard least != index else {
                return
            }
            swap(index, least)
            index = least
        }
    }

    private mutating func swap(_ first: Int, _ second: Int) {
        entries.swapAt(first, second)
        entries[first].transfer.heapIndex = first
        entries[second].transfer.heapIndex = second
    }
}
