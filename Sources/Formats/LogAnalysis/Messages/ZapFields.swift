/// The fields of a line of zap, the logger of etcd 3.5 and later, or of a collector that has wrapped a line in JSON.
struct ZapFields {
    /// The messages that have fields of interest.
    private enum Topic {
        case apply, trace, stats, crash
        case event(EventLine)
        case other
    }

    private(set) var time: Int64?
    private(set) var message: Bytes?
    /// The line inside a line of Docker's `json-file` or of `journalctl -o json`.
    private(set) var wrapped: Bytes?
    private(set) var stream: Bytes?
    private(set) var host: Bytes?
    private(set) var isComplete: Bool = false

    private var topic: Topic = .other
    private var level: Bytes?
    /// The cause of a crash; etcd's scheduler logs that of a job as `panic`.
    private var error: Bytes?
    private var duration: Bytes?
    private var start: Bytes?
    /// The request, or the detail of a trace.
    private var request: Bytes?
    private var response: Bytes?
    /// The prefix of an applied request, the operation of a trace, or the gRPC method.
    private var operation: Bytes?
    private var steps: Bytes?
    private var remote: Bytes?
    private var bytes: Int64?

    /// Reads a JSON object; the fields of other messages are skipped.
    init(_ object: Bytes) { read(object) }

    /// Reads the console format after time and level: the logger's name, the caller, the message and the fields.
    init(console text: Bytes, level: Bytes?) {
        self.level = level
        var rest = text
        if var caller = rest.prefix(120).after(".go:") {
            caller.take { $0.isDigit }
            rest.start = caller.start
        }
        let parts = rest.split(at: "{\"")
        take(message: (parts?.before ?? rest).trimmed)
        isComplete = true
        if case .other = topic { return }
        if let parts { read(Bytes(parts.before.end, rest.end)) }
    }

    private mutating func read(_ object: Bytes) {
        var fields = JSONFields(object)
        while let (name, value) = fields.next() {
            take(name, value)
            if case .other = topic, message != nil, time != nil {
                isComplete = object.last.isAscii("}")
                return
            }
        }
        isComplete = fields.isComplete
    }

    private mutating func take(_ name: Bytes, _ value: Bytes) {
        switch name.count {
        case 2 where name.equals("ts"): time = LogTime.time(value)
        case 3 where name.equals("msg"): take(message: value)
        case 3 where name.equals("log"), 7 where name.equals("MESSAGE"): wrapped = value
        case 4 where name.equals("time"): time = time ?? LogTime.time(value)
        case 4 where name.equals("took"), 8 where name.equals("duration"), 10 where name.equals("time spent"),
            17 where name.equals("exceeded-duration"):
            duration = value
        case 5 where name.equals("start"), 10 where name.equals("start time"): start = value
        case 5 where name.equals("level"): level = value
        case 5 where name.equals("error") || name.equals("panic"): error = value
        case 5 where name.equals("steps"): steps = value
        case 6 where name.equals("stream"): stream = value
        case 6 where name.equals("remote"): remote = value
        case 6 where name.equals("prefix"), 9 where name.equals("operation"), 13 where name.equals("response type"):
            operation = value
        case 6 where name.equals("detail"), 7 where name.equals("request"), 15 where name.equals("request content"):
            request = value
        case 8 where name.equals("response"): response = value
        case 9 where name.equals("_HOSTNAME"): host = value
        case 12 where name.equals("request size"), 13 where name.equals("response size"):
            // etcd writes -1 for a size that it does not know.
            if let size = value.number { bytes = (bytes ?? 0) &+ size }
        case 20 where name.equals("__REALTIME_TIMESTAMP"):
            time = value.number.flatMap { $0 < 7_000_000_000_000_000 ? $0 * 1000 : nil }
        default: break
        }
    }

    private mutating func take(message text: Bytes) {
        message = text
        if let level, level.equals("panic") || level.equals("fatal") {
            topic = .crash
        } else if text.equals("apply request took too long") {
            topic = .apply
        } else if text.equals("request stats") {
            topic = .stats
        } else if text.equals("trace") {
            // From etcd 3.7, the operation is a field.
            topic = .trace
        } else if text.hasPrefix("trace[") {
            (topic, operation) = (.trace, text.after("] "))
        } else if text.equals("slow fdatasync") {
            topic = .event(EventLine(kind: .slowDisk))
        } else if text.hasPrefix("leader failed to send out heartbeat on time") {
            topic = .event(EventLine(kind: .lateHeartbeat))
        } else if text.equals("finished defragmenting directory") || text.equals("defragmented") {
            topic = .event(EventLine(kind: .defragmented))
        } else if text.equals("starting an etcd server") {
            topic = .event(EventLine(kind: .memberStarted))
        } else {
            topic = EventLine.common(text).map { .event($0) } ?? .other
        }
    }

    /// What the line means.
    func entry(_ requests: RequestText) -> LogEntry {
        // A crash counts also if the stack at the end of its line is cut.
        if case .crash = topic, let message {
            return CrashLine(logged: message, error: error, isPanic: level?.equals("panic") ?? false).entry
        }
        guard isComplete else { return .unreadable(.cut) }
        guard message != nil else { return .unreadable(.unknownFormat) }
        let duration = duration.flatMap { LogTime.duration($0) }
        switch topic {
        case .other, .crash: return .other
        case .event(var event):
            event.duration = duration
            return .event(event)
        case .apply:
            guard let duration, let request else { return .unreadable(.cut) }
            let isReadOnly = operation?.hasPrefix("read-only") ?? false
            return .request(requests.applied(request, isReadOnly: isReadOnly, response: response, duration: duration))
        case .trace:
            guard let duration, let request, let operation else { return .unreadable(.cut) }
            // `linearizableReadLoop` serves many requests, which have traces of their own.
            guard let verb = RequestVerb(operation: operation) else { return .other }
            var line = RequestLine(stage: .trace, verb: verb, duration: duration)
            line.start = start.flatMap { LogTime.time($0) }
            requests.readTrace(request, into: &line)
            if verb == .txn, let raft = steps?.after("'process raft request'")?.after("(duration: ") {
                line.applyDuration = LogTime.duration(raft).map { duration - $0 }
            }
            return .request(line)
        case .stats:
            guard let duration, let request, let operation else { return .unreadable(.cut) }
            var line = RequestLine(stage: .stats, verb: RequestVerb(method: operation), duration: duration)
            (line.start, line.bytes) = (start.flatMap { LogTime.time($0) }, bytes)
            requests.readStats(request, isEscaped: true, remote: remote, into: &line)
            return .request(line)
        }
    }
}
