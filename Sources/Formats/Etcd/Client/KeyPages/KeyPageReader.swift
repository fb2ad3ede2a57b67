/// Reads a few keys of a keyspace of any size, without delaying its writers.
public struct KeyPageReader: Sendable {
    /// A part of the keys, in key order.
    public struct Page: Sendable {
        /// The revision at which the keys were read.
        public var revision: Int64
        /// The keys, without their values.
        public var keys: [KeyValue] = []
        public var hasMore = false
        /// Where the next page begins; nil without keys.
        public var end: Position?
        public var requests = 0
    }

    /// A place between two pages.
    ///
    /// It also holds the density of the keys before it, so that the next page needs fewer requests than one after a
    /// plain key.
    public struct Position: Sendable {
        /// The last key of the previous page.
        public let key: [UInt8]
        let trail: KeyTrail

        public init(after key: [UInt8]) {
            self.init(after: key, KeyTrail())
        }

        init(after key: [UInt8], _ trail: KeyTrail) {
            self.key = key
            self.trail = trail
        }
    }

    private let endpoints: EtcdEndpoints
    private let fences: [[UInt8]]
    private let walls: [[UInt8]]
    private let timeout: Duration

    /// Creates a reader.
    ///
    /// - Parameters:
    ///   - endpoints: The members; the first that answers serves all requests of a page.
    ///   - fences: Keys that probably exist, such as the starts of prefixes. They keep the ranges of a first page short.
    ///   - walls: Keys that no range passes, in order; see `KeyLandmarks`.
    ///   - timeout: The time limit of one request.
    public init(
        _ endpoints: EtcdEndpoints, fences: [[UInt8]] = [], walls: [[UInt8]] = [], timeout: Duration = .seconds(5)
    ) {
        self.endpoints = endpoints
        self.fences = fences
        self.walls = walls
        self.timeout = timeout
    }

    /// Reads one page.
    ///
    /// - Parameters:
    ///   - range: The keys to read.
    ///   - position: The end of the previous page; nil for the first page.
    ///   - limit: The largest number of keys.
    ///   - revision: The revision; nil for the latest.
    /// - Returns: The keys.
    /// - Throws: `EtcdError`, with `compacted` or `futureRevision` if the revision is not available.
    public func page(
        of range: KeyRange, from position: Position? = nil, limit: Int, revision: Int64? = nil
    ) async throws(EtcdError) -> Page {
        let pinned = if let revision { revision } else { try await latestRevision() }
        var page = Page(revision: pinned)
        var plan = KeyPagePlan(
            range, limit: limit, after: position?.key, trail: position?.trail ?? KeyTrail(), fences: fences,
            walls: walls)
        while let part = plan.next {
            // One key more than the page has shows whether another page follows.
            let request = RangeRequest(
                part, selection: .first(limit + 1 - page.keys.count), content: .keysOnly, revision: pinned,
                isSerializable: true)
            let answer = try await endpoints.perform(rounds: 2) { (client) throws(EtcdError) in
                try await client.range(request, timeout: timeout)
            }
            page.requests += 1
            page.keys += answer.keyValues
            if page.keys.count > limit {
                page.keys.removeLast(page.keys.count - limit)
                page.hasMore = true
                break
            }
            plan.complete(answer.keyValues.map(\.key))
        }
        if let last = page.keys.last {
            var trail = KeyTrail()
            trail.append(page.keys.map(\.key))
            page.end = Position(after: last.key, trail)
        }
        return page
    }

    /// The keys of a page with their leases, which etcd 3.7 and later send only together with the values.
    ///
    /// `step` is the number of keys in one request; each value can have more than a megabyte.
    public func keysWithLeases(of page: Page, step: Int = 8) async throws(EtcdError) -> [KeyValue] {
        var keys = page.keys
        if keys.count > 2 * step, await hasNoLeases(page) { return keys }
        for start in stride(from: 0, to: keys.count, by: step) {
            let part = start..<min(start + step, keys.count)
            let request = RangeRequest(
                .range(keys[start].key, before: keys[part.upperBound - 1].key + [0]), revision: page.revision,
                isSerializable: true)
            let answer = try await endpoints.perform(rounds: 2) { (client) throws(EtcdError) in
                try await client.range(request, timeout: timeout)
            }
            for (index, found) in zip(part, answer.keyValues) { keys[index].lease = found.lease }
        }
        return keys
    }

    /// Whether a member confirms that the keys of a page are unchanged and have no lease.
    private func hasNoLeases(_ page: Page) async -> Bool {
        guard let first = page.keys.first, let last = page.keys.last else { return true }
        let range: KeyRange = .range(first.key, before: last.key + [0])
        let count: RangeRequest = RangeRequest(range, content: .countOnly, isSerializable: true)
        let question: Transaction = Transaction(
            if: [Compare(range, .equal, .lease(0)), Compare(range, .less, .modRevision(page.revision + 1))],
            then: [.range(count)])
        let client: EtcdClient = endpoints.preferred
        // A comparison loads all values of its range, which may have grown since the revision of the page.
        guard let now = try? await client.range(count, timeout: timeout), now.count == page.keys.count,
            now.header.revision >= page.revision, let answer = try? await client.commit(question, timeout: timeout),
            answer.succeeded, case .range(let counted)? = answer.results.first
        else { return false }
        return counted.count == page.keys.count
    }

    /// The latest revision of the cluster, from a linearizable read of a key that does not exist.
    public func latestRevision() async throws(EtcdError) -> Int64 {
        let request = RangeRequest(.key([0]), content: .countOnly)
        return try await endpoints.perform(rounds: 2) { (client) throws(EtcdError) in
            try await client.range(request, timeout: timeout).header.revision
        }
    }
}
