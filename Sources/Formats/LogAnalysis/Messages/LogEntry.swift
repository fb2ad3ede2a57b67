import Model

/// What one line of etcd means for the analysis.
enum LogEntry {
    case request(RequestLine)
    case event(EventLine)
    /// A message of etcd about something else.
    case other
    case unreadable(LineProblem)
}

/// The reason why a line cannot be read.
package enum LineProblem: String, Sendable, CaseIterable {
    /// The line is in no format of etcd.
    case unknownFormat
    /// The line begins like one of etcd, but its end is missing or damaged.
    case cut
    /// The line is longer than 1 MiB.
    case tooLong
}

/// One of the up to three lines that etcd writes about a request.
struct RequestLine {
    /// The lines, in the order in which etcd writes them; each one measures more of the request than the one before.
    enum Stage: UInt8 {
        /// `apply request took too long`: after 100 ms, with key and size.
        case apply
        /// `trace`: after 100 ms, with the time in raft; a transaction has no key.
        case trace
        /// `request stats`: after 300 ms, or always with the level `debug`; only this line names the client.
        case stats
    }

    var stage: Stage
    var verb: RequestVerb
    /// In nanoseconds.
    var duration: Int64
    var start: Int64?
    /// The part of a traced transaction after raft, in nanoseconds.
    var applyDuration: Int64?
    var key: Bytes?
    var rangeEnd: Bytes?
    /// The size of request and response, as far as the line has them.
    var bytes: Int64?
    /// The address without its port.
    var client: Bytes?
}

/// A line about elections, the disk or the life of a member.
struct EventLine {
    var kind: LogEvent.Kind
    /// In nanoseconds.
    var duration: Int64?
    /// The ID of the member that wrote the line.
    var member: MemberID?
    var leader: MemberID?
    var term: Int64?
    var crash: CrashLine?

    /// Reads a message that is the same in all formats; nil for other messages.
    static func common(_ message: Bytes) -> EventLine? {
        if message.hasPrefix("waiting for ReadIndex response took too long")
            || message.hasPrefix("timed out waiting for read index response")
        {
            return EventLine(kind: .slowQuorum)
        }
        var rest = message
        let isOfNode = rest.skip("raft.node: ")
        guard let member = takeID(&rest) else { return nil }
        var event = EventLine(kind: .leaderElected, member: member)
        if rest.hasPrefix(" is starting a new election") {
            event.kind = .electionStarted
        } else if isOfNode, rest.skip(" lost leader ") {
            (event.kind, event.leader) = (.leaderLost, takeID(&rest))
        } else if isOfNode, var leader = rest.after(" elected leader ") ?? rest.after(" to ") {
            // The other form is `changed leader from A to B`.
            event.leader = takeID(&leader)
        } else {
            return nil
        }
        event.term = rest.after(" at term ")?.number
        return event
    }

    private static func takeID(_ rest: inout Bytes) -> MemberID? {
        let digits = rest.take { $0.hexadecimal != nil }
        guard (1...16).contains(digits.count) else { return nil }
        return MemberID((0..<digits.count).reduce(0) { $0 << 4 | UInt64(digits[$1].hexadecimal ?? 0) })
    }
}
