/// Reads the messages of capnslog, the default logger of etcd 3.4.
enum TextMessage {
    static func entry(_ message: Bytes, _ requests: RequestText) -> LogEntry {
        var rest = message
        let isReadOnly = rest.skip("read-only range ") || rest.skip("read-only txn ")
        if rest.hasPrefix("request \"") {
            return applied(rest.dropFirst(8), isReadOnly: isReadOnly, requests) ?? .unreadable(.cut)
        }
        if rest.skip("start time = ") { return stats(rest, requests) ?? .unreadable(.cut) }
        if rest.skip("sync duration of ") {
            return .event(EventLine(kind: .slowDisk, duration: LogTime.duration(rest)))
        }
        if rest.skip("failed to send out heartbeat on time") {
            let delay = rest.after(" timeout for ").flatMap { LogTime.duration($0) }
            return .event(EventLine(kind: .lateHeartbeat, duration: delay))
        }
        if rest.hasPrefix("finished defragmenting the storage") { return .event(EventLine(kind: .defragmented)) }
        if rest.hasPrefix("etcd Version: ") { return .event(EventLine(kind: .memberStarted)) }
        return EventLine.common(message).map { .event($0) } ?? .other
    }

    /// Reads `"REQUEST" with result "RESPONSE" took too long (DURATION) to execute`.
    private static func applied(_ text: Bytes, isReadOnly: Bool, _ requests: RequestText) -> LogEntry? {
        var rest = text
        guard let request = rest.takeString() else { return nil }
        let response = rest.skip(" with result ") ? rest.takeString() : nil
        guard rest.skip(" took too long ("), let time = rest.split(at: ") to execute")?.before,
            let duration = LogTime.duration(time)
        else { return nil }
        return .request(requests.applied(request, isReadOnly: isReadOnly, response: response, duration: duration))
    }

    /// Reads `TIME, time spent = DURATION, remote = ADDRESS, ...`.
    private static func stats(_ text: Bytes, _ requests: RequestText) -> LogEntry? {
        guard let (head, content) = text.split(at: ", request content =") else { return nil }
        func field(_ name: StaticString) -> Bytes? {
            guard var value = head.after(name) else { return nil }
            return value.take { !$0.isAscii(",") }
        }
        guard let duration = field("time spent = ").flatMap({ LogTime.duration($0) }),
            let method = field("response type = ")
        else { return nil }
        // The start has a zone and the time of the line has none, so the two cannot be compared.
        var line = RequestLine(stage: .stats, verb: RequestVerb(method: method), duration: duration)
        if let request = field("request size = ")?.number, let response = field("response size = ")?.number {
            line.bytes = request + response
        }
        requests.readStats(content, isEscaped: false, remote: field("remote = "), into: &line)
        return .request(line)
    }
}
