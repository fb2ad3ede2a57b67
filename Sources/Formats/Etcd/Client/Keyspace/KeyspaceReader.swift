/// Reads a large range of keys at one revision, in key order, several pages at a time and in constant memory.
///
/// The range is split into many small ranges (see `KeyspacePlan`), of which a few are read at the same time. They are
/// read from the first member, or from the others if that member does not answer. All are read at the same revision, so
/// the result is the state of the keyspace at that revision even while it changes. If the revision is compacted during
/// this time, the reader fails with `compacted` and must be started again.
///
/// The first request covers the whole range. This costs the member about 0.4 µs per key (40 ms for 100,000 keys, 4 s
/// for ten million), during which it takes no writes. Large keyspaces therefore need `Options.cuts`.
public struct KeyspaceReader: Sendable {
    public struct Options: Sendable {
        /// How many pages are requested or kept at the same time.
        ///
        /// The memory use is about this number times `pageBytes`. It is at most this number times `largestPage`, and one
        /// key with its value.
        public var pagesInFlight = 8
        /// The target size of pages in bytes.
        public var pageBytes = 2 << 20
        /// The size in bytes above which a page is refused, unless it has only one key.
        public var largestPage: Int = PageLimit.byteCount
        /// The target for the maximum number of keys in a page.
        ///
        /// Pages may have up to half more.
        public var maximumPageKeys = 4_000
        /// The number of keys in the first page, when their size is still unknown.
        public var firstPageKeys = 500
        /// The time limit of one request.
        public var timeout: Duration = .seconds(30)
        /// How many times every member is tried before a request fails.
        public var rounds = 4
        /// Sorted keys that no request reaches across.
        public var cuts: [[UInt8]] = []

        public init() {}
    }

    /// The number and size of the keys that were read.
    public struct Summary: Sendable, Hashable {
        public var revision: Int64
        public var keys = 0
        /// The size of all answers in bytes.
        public var bytes = 0
        public var requests = 0
    }

    private let endpoints: EtcdEndpoints
    private let range: KeyRange
    private let revision: Int64?
    private let options: Options

    /// Creates a reader.
    ///
    /// - Parameters:
    ///   - endpoints: the members to read from, starting with the preferred one.
    ///   - range: the keys to read.
    ///   - revision: the revision to read; nil for the latest at the start.
    ///   - options: the other settings.
    public init(
        _ endpoints: EtcdEndpoints, _ range: KeyRange, revision: Int64? = nil, options: Options = Options()
    ) {
        self.endpoints = endpoints
        self.range = range
        self.revision = revision
        self.options = options
    }

    /// Reads the range and calls `body` with each page in order.
    ///
    /// The next pages are requested while `body` runs. A page can be kept and passed to other tasks.
    ///
    /// - Throws: `EtcdError`, or the errors of `body`, which end the reading.
    @discardableResult
    public func forEachPage(_ body: (RangePage) async throws -> Void) async throws -> Summary {
        let pinned = try await pinnedRevision()
        var summary = Summary(revision: pinned)
        var plan = KeyspacePlan(range: range, options: options)
        var arrived: [Int: RangePage] = [:]
        try await withThrowingTaskGroup(of: (id: Int, page: RangePage?).self) { group in
            while !plan.isFinished {
                while let fetch = plan.nextFetch() {
                    summary.requests += 1
                    group.addTask { (fetch.id, try await page(fetch, at: pinned)) }
                }
                if let id = plan.nextDelivery() {
                    guard let page = arrived.removeValue(forKey: id) else { continue }
                    summary.keys += page.keyCount
                    summary.bytes += page.byteCount
                    if page.keyCount > 0 { try await body(page) }
                    continue
                }
                guard let (id, page) = try await group.next() else { break }
                guard let page else {
                    plan.refuse(id)
                    continue
                }
                arrived[id] = page
                plan.complete(id, KeyspacePlan.Page(page))
            }
        }
        return summary
    }

    /// Reads the range and calls `body` with every key-value pair.
    ///
    /// A pair is valid only during the call; `KeyValue(_:)` copies it.
    @discardableResult
    public func forEachKeyValue(_ body: (KeyValueView) throws -> Void) async throws -> Summary {
        try await forEachPage { page in try page.forEachKeyValue(body) }
    }

    /// Reads the whole range into memory.
    public func keyValues() async throws -> [KeyValue] {
        var pairs: [KeyValue] = []
        try await forEachPage { pairs += $0.keyValues }
        return pairs
    }

    private func pinnedRevision() async throws(EtcdError) -> Int64 {
        if let revision { return revision }
        // A linearizable read of a key that does not exist is the cheapest way to get the latest revision.
        let request = RangeRequest(.key([0]), content: .countOnly)
        return try await endpoints.perform(rounds: options.rounds) { (client) throws(EtcdError) in
            try await client.range(request, timeout: options.timeout).header.revision
        }
    }

    /// Reads a page; nil if it is too large.
    private func page(_ fetch: KeyspacePlan.Fetch, at revision: Int64) async throws(EtcdError) -> RangePage? {
        var limit: Int = fetch.limit
        return try await endpoints.perform(rounds: options.rounds) { (client) throws(EtcdError) -> RangePage? in
            // At a fixed revision all members return the same answer, so none needs to contact the leader.
            let request = RangeRequest(fetch.range, selection: .first(limit), revision: revision, isSerializable: true)
            do throws(EtcdError) {
                return try await PageLimit.applied(to: client, fetch.byteLimit)
                    .rangePage(request, timeout: options.timeout)
            } catch {
                // The size of the page may be the cause.
                if error.code == .timeout { limit = max(limit / 8, 1) }
                guard error.code == .answerTooLarge, fetch.byteLimit != nil else { throw error }
                return nil
            }
        }
    }
}

extension KeyspacePlan.Page {
    /// The properties of a page, with a sample of about forty keys.
    init(_ page: RangePage) {
        let stride = max(page.keyCount / 40, 1)
        var sample: [[UInt8]] = []
        var index = 0
        page.forEachKeyValue { pair in
            index += 1
            if index % stride == 0 || index == page.keyCount { sample.append([UInt8](pair.key)) }
        }
        self.init(keyCount: page.keyCount, count: page.count, byteCount: page.byteCount, sample: sample)
    }
}
