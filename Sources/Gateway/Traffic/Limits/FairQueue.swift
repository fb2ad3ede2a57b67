import Model

final class WaitingRequest {
    let call: UInt64
    let client: TrafficClient
    let arrival: Int64
    /// Orders the requests that arrive in the same instant.
    let serial: UInt64
    /// The time that the client allows for the call, in nanoseconds.
    let timeout: Int64?
    let bytes: Int
    /// When the request is rejected.
    var deadline: Int64 = 0
    /// The rule that last made the request wait.
    var rule: LimitRule
    /// The bucket in whose queue the request is.
    var bucket: LimitBucket?
    private let method: EtcdMethod
    /// A copy of the message, because the rule is chosen again after the wait; nil if it is unreadable.
    private let message: [UInt8]?

    init(
        _ request: RequestSummary, from client: TrafficClient, call: UInt64, serial: UInt64, timeout: Int64?,
        rule: LimitRule, now: Int64
    ) {
        self.call = call
        self.client = client
        self.serial = serial
        self.timeout = timeout
        self.rule = rule
        arrival = now
        bytes = request.bytes
        method = request.method
        // A login contains a password, and no rule reads it.
        message = !request.isReadable ? nil : request.primary == nil ? [] : [UInt8](request.message)
    }

    func withSummary<Result>(_ body: (RequestSummary) -> Result) -> Result {
        guard let message else { return body(RequestSummary(unreadable: method, bytes: bytes)) }
        return message.withUnsafeBytes { body(RequestSummary(method, message: $0)) }
    }
}

/// Waiting requests; the clients take turns, and the requests of each client keep their order.
struct FairQueue {
    private var lines: [UInt64: [WaitingRequest]] = [:]
    /// The clients that wait, the next one first.
    private var turns: [UInt64] = []

    var isEmpty: Bool { turns.isEmpty }

    mutating func append(_ request: WaitingRequest) {
        if lines[request.client.id] == nil { turns.append(request.client.id) }
        lines[request.client.id, default: []].append(request)
    }

    /// Removes the first request of the client whose turn it is.
    mutating func next() -> WaitingRequest? {
        guard let client = turns.first, let request = lines[client]?.first else { return nil }
        turns.append(turns.removeFirst())
        remove(request)
        return request
    }

    mutating func remove(_ request: WaitingRequest) {
        let client = request.client.id
        guard let index = lines[client]?.firstIndex(where: { $0 === request }) else { return }
        lines[client]?.remove(at: index)
        guard lines[client]?.isEmpty == true, let turn = turns.lastIndex(of: client) else { return }
        lines[client] = nil
        turns.remove(at: turn)
        if turns.isEmpty { self = FairQueue() }
    }
}
