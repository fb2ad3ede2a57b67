/// Joins the lines that etcd writes about one request.
///
/// The lines share no ID, and those of concurrent requests are mixed. But each line measures a period that contains the
/// period of the line before. So a line continues the request of the same member, method and key that lies within its
/// period and has the nearest start.
final class RequestMerger {
    /// A request with what its lines have said so far.
    struct Request {
        var stage: RequestLine.Stage
        var verb: RequestVerb
        var source: Int
        var client: Int
        /// The time of its last line; nil if the log has no times.
        var time: Int64?
        var start: Int64
        var duration: Int64
        var bytes: Int64?
        /// The key, or the common prefix of a range; valid until the request is handed on.
        var key: Bytes?
        var keyHash: UInt64?
        var isRange: Bool = false
    }

    /// The numbers of requests; they let a search skip the thousands of traces that an overloaded member writes.
    private struct Links {
        var forTrace: Int = -1
        var forStats: Int = -1

        subscript(stage: RequestLine.Stage) -> Int { stage == .trace ? forTrace : forStats }
    }

    /// How many requests wait for further lines.
    static let capacity: Int = 4096
    /// Older versions of etcd write times in milliseconds.
    private static let rounding: Int64 = 2 * LogTime.millisecond
    /// Starts that differ by less are those of one request.
    private static let sameStart: Int64 = LogTime.millisecond / 10
    /// How much later than its gRPC call the trace of a request can start.
    private static let traceDelay: Int64 = 100 * LogTime.millisecond

    /// A ring with the newest requests.
    private let requests: UnsafeMutablePointer<Request> = .allocate(capacity: capacity)
    private let keys: UnsafeMutablePointer<UInt8> = .allocate(capacity: capacity * NameNumbers.longestName)
    /// For each slot, the newest requests before it that a line can continue.
    private let links: UnsafeMutablePointer<Links> = .allocate(capacity: capacity)
    private var newest: Links = Links()
    private var added: Int = 0

    deinit {
        requests.deallocate()
        keys.deallocate()
        links.deallocate()
    }

    /// Adds a line, and hands on the oldest request if the ring is full.
    func add(_ line: RequestLine, at time: Int64?, source: Int, client: Int, _ finish: (Request) -> Void) {
        var request = Request(
            stage: line.stage, verb: line.verb, source: source, client: client, time: time,
            start: line.start ?? (time ?? 0) - line.duration, duration: line.duration, bytes: line.bytes,
            // A trace has the key as text, in which etcd replaces bytes that are not UTF-8.
            keyHash: line.key?.hash(ofBytesBelow: 0x80))
        let found = line.stage == .apply ? nil : slot(continuedBy: request, applyDuration: line.applyDuration)
        let slot = found ?? added % Self.capacity
        if found == nil {
            if added >= Self.capacity { finish(requests[slot]) }
            (links + slot).initialize(to: newest)
            if line.stage == .apply { newest.forTrace = added }
            if line.stage != .stats { newest.forStats = added }
            added += 1
        } else {
            let earlier = requests[slot]
            (request.key, request.isRange) = (earlier.key, earlier.isRange)
            request.keyHash = earlier.keyHash ?? request.keyHash
            request.duration = max(earlier.duration, request.duration)
            if line.stage == .trace { request.verb = earlier.verb }
            request.bytes = line.stage == .trace ? earlier.bytes ?? line.bytes : line.bytes ?? earlier.bytes
        }
        if let key = line.key, request.key == nil || line.stage == .stats {
            (request.key, request.isRange) = (keep(key, line.rangeEnd, in: slot), line.rangeEnd != nil)
        }
        (requests + slot).initialize(to: request)
    }

    func flush(_ finish: (Request) -> Void) {
        for number in max(0, added - Self.capacity)..<added { finish(requests[number % Self.capacity]) }
        (added, newest) = (0, Links())
    }

    private func slot(continuedBy new: Request, applyDuration: Int64?) -> Int? {
        guard let end = new.time else { return nil }
        var (best, bestDistance): (Int?, Int64) = (nil, .max)
        var number = newest[new.stage]
        while number >= max(0, added - Self.capacity) {
            let slot = number % Self.capacity
            number = links[slot][new.stage]
            let old = requests + slot
            guard old.pointee.source == new.source, let oldEnd = old.pointee.time else { continue }
            // Goroutines do not write their lines exactly in the order of their times.
            if oldEnd < new.start - Self.traceDelay || oldEnd > end + LogTime.second { break }
            let distance = abs(old.pointee.start - new.start)
            guard old.pointee.stage.rawValue < new.stage.rawValue, old.pointee.verb.method == new.verb.method,
                distance < bestDistance, old.pointee.duration <= new.duration + Self.rounding,
                oldEnd <= end + Self.rounding, old.pointee.start >= new.start - slack(of: new)
            else { continue }
            if let oldKey = old.pointee.keyHash, let newKey = new.keyHash, oldKey != newKey { continue }
            if old.pointee.stage == .trace, distance > Self.traceDelay { continue }
            // A transaction that only waited behind a slow one is another request.
            if let applyDuration, applyDuration < old.pointee.duration / 2 { continue }
            (best, bestDistance) = (slot, distance)
            if distance < Self.sameStart { break }
        }
        return best
    }

    /// How much too late the start of a request can be.
    private func slack(of request: Request) -> Int64 {
        // A start that is computed from the time of a line is late by the time that etcd needed to write the line.
        request.start + request.duration == request.time ? Self.traceDelay : Self.rounding
    }

    /// Copies a key; of a range, the prefix of all its keys.
    ///
    /// The later pages of a list begin at some key in some namespace, so only the end of the range shows what is listed.
    private func keep(_ key: Bytes, _ rangeEnd: Bytes?, in slot: Int) -> Bytes {
        var length = min(key.count, NameNumbers.longestName)
        if let rangeEnd {
            var common = 0
            while common < min(length, rangeEnd.count), key[common] == rangeEnd[common] { common += 1 }
            let isPrefix = common < length && common == rangeEnd.count - 1 && key[common] &+ 1 == rangeEnd[common]
            length = isPrefix ? common + 1 : common
        }
        let copy = keys + slot * NameNumbers.longestName
        copy.update(from: key.start, count: length)
        return Bytes(copy, copy + length)
    }
}
