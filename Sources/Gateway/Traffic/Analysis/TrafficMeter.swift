public import Model
public import Transport

/// What a meter needs to count the end of a call.
public struct MeterTicket {
    fileprivate var client: NamePlace = NamePlace()
    fileprivate var resource: NamePlace = NamePlace()
    fileprivate var key: NamePlace = NamePlace()
    fileprivate var start: Int64 = 0
    fileprivate var bytes: Int = 0
    fileprivate var verb: Int = 0
    fileprivate var method: EtcdMethod = .unknown
    fileprivate var isRead: Bool = false
    fileprivate var isList: Bool = false
}

/// What a meter needs to count the messages of a watch or keep-alive stream.
public struct MeteredStream {
    /// The prefixes that the stream has watched; they count as watched until it ends.
    fileprivate var watched: [NamePlace] = []
    /// The prefix of all its watches, or none if they differ.
    fileprivate var resource: NamePlace = NamePlace()
    fileprivate var prefix: [UInt8]?

    /// Creates the state of a new stream.
    public init() {}
}

/// Counts who does what, in tables of fixed size and without allocation for a call.
///
/// Rates cover the present slice of five seconds and the one before. `now` is in monotonic nanoseconds.
public final class TrafficMeter {
    /// The longest part of a key that is kept.
    static let keyBytes: Int = 200
    private static let slice: Int64 = 5_000_000_000

    private struct Totals: BitwiseCopyable {
        var counts: TrafficTally.Counts = TrafficTally.Counts()
        var unavailable: Int64 = 0
    }

    /// What changes for each call; behind a pointer, it needs no checks of exclusive access.
    private struct State {
        var all: TrafficTally = TrafficTally()
        var sliceStart: Int64
        var formerStart: Int64
        /// The time of day minus `now`.
        var offset: Int64
        var ranges: Int64 = 0
        var slow: Int64 = 0
        var large: Int64 = 0
        var depth: Int?
        var members: [(name: String, tally: TrafficTally)] = []
    }

    private static let verbs: [TrafficVerb] = TrafficVerb.allCases
    private static let buckets: Int = 8

    private let start: Int64
    private let state: UnsafeMutablePointer<State> = .allocate(capacity: 1)
    private let totals: UnsafeMutablePointer<Totals> = .allocate(capacity: verbs.count)
    private let latencies: UnsafeMutablePointer<Int64> = .allocate(capacity: verbs.count * buckets)
    private let clients: NameTable<ClientRow> = NameTable(capacity: 1024, nameBytes: 0)
    private var identities: [TrafficClient?] = Array(repeating: nil, count: 1024)
    private let resources: NameTable<KeyRow> = NameTable(capacity: 1024, nameBytes: keyBytes)
    private let readKeys: NameTable<KeyRow> = NameTable(capacity: 512, nameBytes: keyBytes)
    private let writtenKeys: NameTable<KeyRow> = NameTable(capacity: 512, nameBytes: keyBytes)
    private let slowRequests: RequestRing = RequestRing()
    private let largeRequests: RequestRing = RequestRing()
    private let record: ReadRecord
    private var growth: TrafficGrowthLimits = TrafficGrowthLimits()

    /// Creates a meter; `time` is the time of day at `now`.
    public init(now: Int64, time: Timestamp) {
        start = now
        record = ReadRecord(at: time.secondsSinceEpoch)
        state.initialize(to: State(sliceStart: now, formerStart: now, offset: time.nanosecondsSinceEpoch - now))
        totals.initialize(repeating: Totals(), count: Self.verbs.count)
        latencies.initialize(repeating: 0, count: Self.verbs.count * Self.buckets)
        configure(TrafficAnalysis())
    }

    deinit {
        state.deinitialize(count: 1).deallocate()
        totals.deallocate()
        latencies.deallocate()
    }

    /// Uses other settings; the counts stay.
    public func configure(_ analysis: TrafficAnalysis) {
        state.pointee.slow = analysis.slow.nanoseconds
        state.pointee.large = max(1, analysis.large.bytes)
        state.pointee.depth = analysis.prefixDepth
        growth = analysis.growth
    }

    /// Counts a request when it arrives, so that a flood shows before its answers do.
    public func began(_ request: RequestSummary, from client: TrafficClient, now: Int64) -> MeterTicket {
        var ticket = MeterTicket()
        (ticket.start, ticket.bytes, ticket.method) = (now, request.bytes, request.method)
        (ticket.verb, ticket.client) = (request.verb.index, place(of: client))
        let counts = TrafficTally.Counts(requests: 1, requestBytes: Int64(request.bytes))
        if let operation = request.primary {
            let length = operation.key.prefixLength(depth: nil)
            ticket.resource = resource(ticket.verb, prefix(of: operation.key, length))
            ticket.isRead = operation.verb == .range
            ticket.key = count(operation, counts, by: ticket.client)
            // Small lists pile up during a flood too, and their clients are not its cause.
            ticket.isList = ticket.isRead && !operation.isSingleKey && !readKeys.rows[ticket.key.slot].isKnownSmall
            // Locks and elections read their keys inside etcd.
            if operation.verb != .put, operation.verb != .deleteRange {
                record.read(operation, length: length, at: second(now))
            }
            if request.operationCount > 1 { countOthers(request, than: operation, by: ticket.client, now: now) }
        } else {
            ticket.resource = resource(ticket.verb, .nothing)
        }
        add(counts, ticket.verb, ticket.client, ticket.resource)
        clients.rows[ticket.client.slot].calls += 1
        if ticket.isList { clients.rows[ticket.client.slot].lists += 1 }
        return ticket
    }

    /// Counts the end of a call, once for each ticket.
    ///
    /// - Parameters:
    ///   - ticket: What `began` returned.
    ///   - request: The request again; it is needed only for a slow or large call.
    ///   - client: The client, likewise.
    ///   - answer: The answer, as far as it came.
    ///   - code: The gRPC status.
    ///   - member: The member that got the request; empty if it was not sent.
    ///   - now: The present time.
    public func ended(
        _ ticket: MeterTicket, _ request: @autoclosure () -> RequestSummary,
        from client: @autoclosure () -> TrafficClient,
        answer: AnswerSummary, code: GRPCCode, member: String, now: Int64
    ) {
        // A lock waits for its holder, and a snapshot for its reader.
        let isTimed = !ticket.method.waitsWithoutEnd && ticket.method != .snapshot
        let latency = isTimed ? max(0, now - ticket.start) : 0
        var counts = TrafficTally.Counts(
            answers: isTimed ? 1 : 0, errors: code == .ok ? 0 : 1, responseBytes: Int64(answer.bytes),
            scannedKeys: min(max(0, answer.count), 1 << 40), microseconds: latency / 1000)
        add(counts, ticket.verb, ticket.client, ticket.resource)
        if let row = (ticket.isRead ? readKeys : writtenKeys).row(at: ticket.key) {
            row.pointee.tally.present.add(counts)
            if code == .ok { row.pointee.isKnownSmall = counts.scannedKeys < 5000 && answer.bytes < 1 << 20 }
        }
        if let row = clients.row(at: ticket.client) {
            row.pointee.calls = max(0, row.pointee.calls - 1)
            if ticket.isList { row.pointee.lists = max(0, row.pointee.lists - 1) }
        }
        if code == .unavailable { totals[ticket.verb].unavailable += 1 }
        if isTimed {
            var (bucket, bound) = (0, Int64(1_000_000))
            while bucket < Self.buckets - 1, latency > bound { (bucket, bound) = (bucket + 1, bound * 4) }
            latencies[ticket.verb * Self.buckets + bucket] += 1
        }
        if latency >= state.pointee.slow {
            slowRequests.add(request(), from: client(), counts, code: code, member: member, now: now)
        }
        if Int64(max(ticket.bytes, answer.bytes)) >= state.pointee.large {
            largeRequests.add(request(), from: client(), counts, code: code, member: member, now: now)
        }
        guard !member.isEmpty else { return }
        if ticket.method.verb == .range { state.pointee.ranges += 1 }
        (counts.requests, counts.requestBytes) = (1, Int64(ticket.bytes))
        add(counts, to: member)
    }

    /// Counts a message of a client on a watch or keep-alive stream.
    public func received(
        _ message: RequestSummary, on stream: inout MeteredStream, from client: TrafficClient, member: String,
        now: Int64
    ) {
        let verb = message.verb.index
        var place = resource(verb, of: &stream)
        if let operation = message.primary {
            let length = operation.key.prefixLength(depth: nil)
            record.watch(operation, length: length, at: second(now), held: &stream.watched)
            let own = prefix(of: operation.key, length)
            place = resource(verb, own)
            // An event is not read, so the watch that it belongs to is known only if the stream has one prefix.
            stream.prefix = stream.prefix == nil || stream.resource == place ? Array(own.prefix(1024)) : []
            stream.resource = NamePlace()
        }
        let counts = TrafficTally.Counts(requests: 1, requestBytes: Int64(message.bytes))
        add(counts, verb, self.place(of: client), place)
        add(counts, to: member)
    }

    /// Counts a message for a client on a watch or keep-alive stream.
    public func sent(
        _ bytes: Int, _ method: EtcdMethod, on stream: inout MeteredStream, to client: TrafficClient, member: String
    ) {
        let (counts, verb) = (TrafficTally.Counts(responseBytes: Int64(bytes)), method.verb.index)
        add(counts, verb, place(of: client), resource(verb, of: &stream))
        add(counts, to: member)
    }

    /// Notes the end of a stream and of its watches.
    public func closed(_ stream: inout MeteredStream, now: Int64) {
        record.release(stream.watched, at: second(now))
        stream = MeteredStream()
    }

    /// Begins a new slice if it is due; call it about once a second.
    public func tick(now: Int64, time: Timestamp) {
        state.pointee.offset = time.nanosecondsSinceEpoch - now
        guard now - state.pointee.sliceStart >= Self.slice else { return }
        let (seconds, age) = (Double(now - state.pointee.sliceStart) / 1e9, Double(now - start) / 1e9)
        (state.pointee.formerStart, state.pointee.sliceStart) = (state.pointee.sliceStart, now)
        state.pointee.all.turn()
        for index in state.pointee.members.indices { state.pointee.members[index].tally.turn() }
        state.pointee.members.removeAll(where: \.tally.isEmpty)
        clients.forEach { slot, row in
            row.turn(after: seconds, age: age, growth)
            if row.isForgotten { clients.remove(at: slot) }
        }
        for table in [resources, readKeys, writtenKeys] {
            // Idle rows stay until they are displaced: a slow call and the vote of a client refer to them.
            table.forEach { _, row in
                row.tally.turn()
                row.client.age()
            }
        }
    }

    /// Who does what, with the clients in `more` even if they are quiet; `open` counts the connections and streams of a client.
    public func report(
        now: Int64, time: Timestamp, including more: [TrafficClient] = [],
        open: (TrafficClient) -> (connections: Int, streams: Int) = { _ in (0, 0) }
    ) -> TrafficReport {
        tick(now: now, time: time)
        let seconds = max(1, Double(now - state.pointee.formerStart) / 1e9)
        var report = TrafficReport()
        (report.time, report.window) = (time, .milliseconds(Int64(seconds * 1000)))
        report.prefixDepth = state.pointee.depth
        report.knowsUsual = state.pointee.sliceStart - start >= growth.learnFor.nanoseconds
        report.perSecond = state.pointee.all.rates(over: seconds)
        // The judge needs the clients with much recent traffic, and the usual traffic of one that has moved elsewhere.
        let rows = TrafficReport.mostRows
        let slots =
            clients.best(rows) {
                $0.tally.load / seconds + Double(max(0, $0.lists - 1)) * 0.25 + Double($0.calls) * 1e-9
            }
            + clients.best(rows / 2) { max($0.recent.requests, $0.usual.requests) }
            + clients.best(rows / 2) { max($0.recent.bytes, $0.usual.bytes) }
        var seen: Set<TrafficClient> = []
        for (client, row) in slots.map({ (identities[$0], clients.rows[$0]) }) + more.map({ ($0, known($0)) }) {
            guard let client, seen.insert(client).inserted else { continue }
            var entry = entry(of: client, row, over: seconds)
            (entry.connections, entry.streams) = open(client)
            report.clients.append(entry)
        }
        report.resources = entries(of: resources, over: seconds) { $0.tally.load }
        report.readKeys = entries(of: readKeys, over: seconds) { Double($0.tally.requests) }
        report.writtenKeys = entries(of: writtenKeys, over: seconds) { Double($0.tally.requests) }
        report.members = state.pointee.members.map { name, tally in
            var member = MemberTraffic()
            (member.member, member.perSecond) = (name, tally.rates(over: seconds))
            return member
        }
        report.slowRequests = slowRequests.requests(now: now, time: time)
        report.largeRequests = largeRequests.requests(now: now, time: time)
        report.totals = Self.verbs.compactMap(totals(of:))
        report.sort()
        return report
    }

    /// When each prefix was last read, after adding the record of an earlier process or of other instances.
    public func reads(adding other: TrafficReads?, time: Timestamp) -> TrafficReads {
        if let other { record.add(other, at: time.secondsSinceEpoch) }
        var reads = record.report(at: time.secondsSinceEpoch)
        reads.ranges = state.pointee.ranges
        return reads
    }

    @inline(__always)
    private func second(_ now: Int64) -> Int64 { (now &+ state.pointee.offset) / 1_000_000_000 }

    @inline(__always)
    private func place(of client: TrafficClient) -> NamePlace {
        let place = clients.place(client.id, name: .nothing)
        if !clients.rows[place.slot].isNamed {
            identities[place.slot] = client
            clients.rows[place.slot].isNamed = true
        }
        return place
    }

    private func known(_ client: TrafficClient) -> ClientRow {
        clients.row(with: client.id) ?? ClientRow()
    }

    /// The prefix by which a key is grouped; `length` is that of its prefix in the keyspace report.
    @inline(__always)
    private func prefix(of key: UnsafeRawBufferPointer, _ length: Int) -> UnsafeRawBufferPointer {
        let depth = state.pointee.depth
        return UnsafeRawBufferPointer(
            start: key.baseAddress, count: depth == nil ? length : key.prefixLength(depth: depth))
    }

    private func resource(_ verb: Int, _ prefix: UnsafeRawBufferPointer) -> NamePlace {
        let place = resources.place(prefix.hash(with: verb), name: prefix)
        resources.rows[place.slot].verb = verb
        return place
    }

    private func resource(_ verb: Int, of stream: inout MeteredStream) -> NamePlace {
        if resources.row(at: stream.resource) == nil {
            stream.resource = (stream.prefix ?? []).withUnsafeBytes { resource(verb, $0) }
        }
        return stream.resource
    }

    /// Counts a read, a write or a deletion for its key.
    private func count(_ operation: KeyOperation, _ counts: TrafficTally.Counts, by client: NamePlace) -> NamePlace {
        let verb = operation.verb
        guard verb == .range || verb == .put || verb == .deleteRange else { return NamePlace() }
        let (table, isRange) = (verb == .range ? readKeys : writtenKeys, !operation.isSingleKey)
        let place = table.place(operation.key.hash(with: verb.index * 2 + (isRange ? 1 : 0)), name: operation.key)
        let row = table.rows + place.slot
        (row.pointee.verb, row.pointee.isRange) = (verb.index, isRange)
        row.pointee.tally.present.add(counts)
        row.pointee.client.add(1, for: client)
        return place
    }

    /// Counts the other operations of a transaction for their keys.
    private func countOthers(_ request: RequestSummary, than primary: KeyOperation, by client: NamePlace, now: Int64) {
        request.forEachOperation { operation in
            guard operation.key.baseAddress != primary.key.baseAddress else { return }
            if operation.verb == .range {
                record.read(operation, length: operation.key.prefixLength(depth: nil), at: second(now))
            }
            // The failure branch runs only after a conflict.
            guard !operation.isInFailureBranch else { return }
            _ = count(operation, TrafficTally.Counts(requests: 1), by: client)
        }
    }

    @inline(__always)
    private func add(_ counts: TrafficTally.Counts, _ verb: Int, _ client: NamePlace, _ resource: NamePlace) {
        state.pointee.all.present.add(counts)
        totals[verb].counts.add(counts)
        if let row = clients.row(at: client) {
            row.pointee.tally.present.add(counts)
            row.pointee.frequent.add(counts.requests, for: resource)
            row.pointee.heavy.add(counts.bytes, for: resource)
        }
        if let row = resources.row(at: resource) {
            row.pointee.tally.present.add(counts)
            // A request counts like 16 KiB, as in the load.
            row.pointee.client.add(counts.requests &* 16384 &+ counts.bytes, for: client)
        }
    }

    private func add(_ counts: TrafficTally.Counts, to member: String) {
        guard !member.isEmpty else { return }
        if let index = state.pointee.members.firstIndex(where: { $0.name == member }) {
            state.pointee.members[index].tally.present.add(counts)
        } else {
            var tally = TrafficTally()
            tally.present = counts
            state.pointee.members.append((member, tally))
        }
    }

    private func entry(of client: TrafficClient, _ row: ClientRow, over seconds: Double) -> ClientTraffic {
        func activity(_ vote: MajorityVote) -> (TrafficVerb?, String) {
            guard let row = resources.row(at: vote.winner) else { return (nil, "") }
            return (Self.verbs[row.pointee.verb], resources.text(at: vote.winner.slot))
        }
        var entry = ClientTraffic()
        (entry.name, entry.address) = (client.name.shownName, client.address.description)
        (entry.user, entry.certificateName) = (client.user.shownName, client.certificateName.shownName)
        (entry.calls, entry.lists, entry.perSecond) = (row.calls, row.lists, row.tally.rates(over: seconds))
        (entry.verb, entry.prefix) = activity(row.frequent)
        (entry.heavyVerb, entry.heavyPrefix) = activity(row.heavy)
        (entry.recent, entry.usual) = (row.recent.reported, row.usual.reported)
        return entry
    }

    private func entries(of table: NameTable<KeyRow>, over seconds: Double, by measure: (KeyRow) -> Double)
        -> [KeyTraffic]
    {
        table.best(TrafficReport.mostRows, by: measure).map { slot in
            let row = table.rows[slot]
            var entry = KeyTraffic()
            (entry.key, entry.isRange, entry.verb) = (table.text(at: slot), row.isRange, Self.verbs[row.verb])
            if clients.row(at: row.client.winner) != nil {
                entry.client = identities[row.client.winner.slot]?.name.shownName ?? ""
            }
            entry.perSecond = row.tally.rates(over: seconds)
            return entry
        }
    }

    private func totals(of verb: TrafficVerb) -> VerbTotals? {
        let counts = totals[verb.index].counts
        // A counter that appears with its first error would hide that error from rate().
        guard counts.requests > 0 || verb == .range || verb == .put else { return nil }
        var entry = VerbTotals()
        (entry.verb, entry.requests, entry.errors) = (verb, counts.requests, counts.errors)
        (entry.requestBytes, entry.responseBytes) = (counts.requestBytes, counts.responseBytes)
        (entry.scannedKeys, entry.unavailable) = (counts.scannedKeys, totals[verb.index].unavailable)
        entry.waitSeconds = Double(counts.microseconds) / 1e6
        entry.latencies = (0..<Self.buckets).map { latencies[verb.index * Self.buckets + $0] }
        return entry
    }
}
