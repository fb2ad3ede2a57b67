/// Work that waits for an instant, in a binary heap with the earliest first.
struct Timers {
    private var entries: [(instant: Int64, work: () -> Void)] = []

    /// The earliest instant.
    var next: Int64? { entries.first?.instant }

    mutating func add(at instant: Int64, _ work: @escaping () -> Void) {
        var index = entries.count
        entries.append((instant, work))
        while index > 0, instant < entries[(index - 1) / 2].instant {
            entries.swapAt(index, (index - 1) / 2)
            index = (index - 1) / 2
        }
    }

    /// Removes the earliest work if it is due.
    mutating func pop(until now: Int64) -> (() -> Void)? {
        guard let next, next <= now else { return nil }
        entries.swapAt(0, entries.count - 1)
        let work = entries.removeLast().work
        var index = 0
        while true {
            var least = index
            for child in 2 * index + 1...2 * index + 2
            where child < entries.count && entries[child].instant < entries[least].instant {
                least = child
            }
            guard least != index else { return work }
            entries.swapAt(index, least)
            index = least
        }
    }
}
