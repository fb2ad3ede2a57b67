import Model

extension Event {
    /// Whether it last occurred before another event; within a second, the order of the writes decides.
    func precedes(_ other: Event) -> Bool { place < other.place }

    private var place: (Timestamp, Int64) {
        (lastTimestamp ?? Timestamp(secondsSinceEpoch: 0), Int64(metadata.resourceVersion) ?? 0)
    }
}
