/// The writes to a cluster during a short time, counted by the prefixes of the keys.
public struct WriteSample: Sendable, Equatable {
    /// The writes to keys with the same prefix.
    public struct Prefix: Sendable, Equatable {
        /// The prefix, including the slash at its end; empty for keys without one.
        public internal(set) var name: [UInt8] = []
        /// The number of writes, including deletions.
        public internal(set) var writes = 0
        public internal(set) var deletions = 0
        /// The size of the written keys and values in bytes.
        public internal(set) var bytes = 0

        fileprivate mutating func add(_ event: WatchEventView) {
            writes += 1
            if event.kind == .delete { deletions += 1 }
            bytes += event.keyValue.key.count + event.keyValue.value.count
        }
    }

    /// When a sample ends; the first limit counts.
    public struct Limit: Sendable {
        public var duration = Duration.seconds(10)
        /// The largest number of writes.
        public var writes = 20_000
        /// The largest size of the written keys and values.
        public var byteCount = 16 << 20

        public init() {}
    }

    /// How long the writes were counted.
    public internal(set) var duration = Duration.zero
    public private(set) var total = Prefix()
    private var counts: [[UInt8]: Prefix] = [:]
    private let grouping: KeyGrouping

    init(_ grouping: KeyGrouping) {
        self.grouping = grouping
    }

    /// The prefixes, the most written first.
    public var prefixes: [Prefix] {
        counts.values.sorted { left, right in
            left.writes != right.writes ? left.writes > right.writes : left.name.precedes(right.name)
        }
    }

    mutating func add(_ event: WatchEventView) {
        total.add(event)
        let name = Array(event.keyValue.key.prefix(grouping.prefixLengths(of: event.keyValue.key).prefix))
        counts[name, default: Prefix(name: name)].add(event)
    }
}

extension EtcdClient {
    /// Counts the writes to all keys for a short time.
    ///
    /// The member sends every write with its value, because etcd cannot leave the values out; therefore the limits.
    ///
    /// - Parameters:
    ///   - grouping: How the keys are grouped.
    ///   - limit: When the sample ends.
    /// - Returns: The writes since the call began.
    /// - Throws: `EtcdError`, also if the member did not confirm the watch within the longest time.
    public func sampleWrites(
        by grouping: KeyGrouping, limit: WriteSample.Limit = WriteSample.Limit()
    ) async throws -> WriteSample {
        let revision = try await status(timeout: limit.duration).header.revision
        let start = ContinuousClock.now
        return try await withWatchStream { stream in
            let watch = stream.watch(.all, from: revision + 1)
            return try await withThrowingTaskGroup(of: Bool.self) { group in
                group.addTask {
                    try await Task.sleep(until: start + limit.duration, clock: .continuous)
                    // Silence of a watch that does not exist is no proof of silence.
                    let isEstablished = watch.isEstablished
                    watch.cancel()
                    return isEstablished
                }
                defer { group.cancelAll() }
                var sample = WriteSample(grouping)
                do {
                    while sample.total.writes < limit.writes, sample.total.bytes < limit.byteCount {
                        try await watch.next().forEachEvent { sample.add($0) }
                    }
                } catch let error as EtcdError where error.code == .cancelled && !Task.isCancelled {
                    guard try await group.next() == true else {
                        throw stream.lastFailure
                            ?? EtcdError(
                                .timeout, "the member did not confirm the watch in time", endpoint: stream.endpointName,
                                isIdempotent: true)
                    }
                }
                sample.duration = ContinuousClock.now - start
                return sample
            }
        }
    }
}
