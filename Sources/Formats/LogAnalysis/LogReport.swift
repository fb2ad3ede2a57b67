package import Model

/// The result of an analysis of logs.
package struct LogReport: Sendable, Equatable {
    /// A line of a file.
    package struct Position: Sendable, Equatable {
        package var file: String
        /// The number of the line, from 1.
        package var line: Int64
    }

    /// The duration from which a request is slow.
    package var slow: Duration
    /// The size from which a request is large.
    package var large: ByteCount
    /// The number of lines without the empty ones; a line that a container runtime has divided is one line.
    package var lines: Int64 = 0
    /// The number of lines that cannot be read, by reason.
    package var unreadable: [LineProblem: Int64] = [:]
    /// The first of these lines.
    package var firstUnreadable: Position?
    /// The earliest time of a line.
    package var from: Timestamp?
    /// The latest time of a line.
    package var to: Timestamp?
    /// All requests that are slow or large.
    package var requests: RequestFigures = RequestFigures()
    package var slowRequests: Int64 = 0
    package var largeRequests: Int64 = 0
    /// The number of logged requests that are neither slow nor large.
    package var otherRequests: Int64 = 0
    /// The requests by verb, resource, namespace and client together.
    package var combined: RequestTable = RequestTable()
    package var byVerb: RequestTable = RequestTable()
    /// The requests by Kubernetes resource; for other keys by their first two names.
    package var byResource: RequestTable = RequestTable()
    package var byNamespace: RequestTable = RequestTable()
    /// The requests by the address of their client.
    package var byClient: RequestTable = RequestTable()
    /// The requests by the member, pod, host or file that logged them.
    package var bySource: RequestTable = RequestTable()
    /// The slowest requests, the slowest first.
    package var slowest: [SingleRequest] = []
    /// The largest requests, the largest first.
    package var largest: [SingleRequest] = []
    /// The newest events, the oldest of them first.
    package var events: [LogEvent] = []
    /// The number of older events.
    package var omittedEvents: Int = 0
    /// How often each kind of event occurred, also in the omitted events.
    package var eventCounts: [LogEvent.Kind: Int64] = [:]
}

/// The figure by which tables are sorted.
package enum RequestOrder: String, Sendable, CaseIterable {
    /// The sum of the durations.
    case time
    case count
    /// The sum of the sizes.
    case bytes

    func figure(of figures: RequestFigures) -> Int64 {
        switch self {
        case .time: figures.nanoseconds
        case .count: figures.count
        case .bytes: figures.bytes ?? -1
        }
    }
}

/// The sums of some requests.
package struct RequestFigures: Sendable, Equatable {
    package private(set) var count: Int64 = 0
    /// The size of the requests and responses whose size is logged; nil if no size is logged.
    package private(set) var bytes: Int64?
    private(set) var nanoseconds: Int64 = 0
    private var longestNanoseconds: Int64 = 0

    /// The sum of the durations.
    package var time: Duration { .nanoseconds(nanoseconds) }
    package var longest: Duration { .nanoseconds(longestNanoseconds) }

    init() {}

    init(nanoseconds: Int64, bytes: Int64?) {
        (count, self.bytes, self.nanoseconds, longestNanoseconds) = (1, bytes, nanoseconds, nanoseconds)
    }

    mutating func add(_ other: RequestFigures) {
        count += other.count
        nanoseconds = Self.sum(nanoseconds, other.nanoseconds)
        longestNanoseconds = max(longestNanoseconds, other.longestNanoseconds)
        if let more = other.bytes { bytes = Self.sum(bytes ?? 0, more) }
    }

    /// The numbers come from a file, so their sum can exceed the range.
    private static func sum(_ left: Int64, _ right: Int64) -> Int64 {
        let (sum, isTooLarge) = left.addingReportingOverflow(right)
        return isTooLarge ? .max : sum
    }
}

/// Requests in groups, the largest group first.
package struct RequestTable: Sendable, Equatable {
    package struct Row: Sendable, Equatable {
        /// What its requests have in common; nil if the log does not say it, and empty if the requests have none.
        package var names: [String?]
        /// The sums.
        package var figures: RequestFigures
    }

    /// The name of the row for all names that came after the table was full.
    package static let overflowName: String = "(beyond the limit)"

    /// The largest groups.
    package var rows: [Row] = []
    /// The number of smaller groups.
    package var omittedRows: Int = 0
    /// The number of groups at which the table was full; nil if it has all groups.
    package var reachedLimit: Int?
}

package struct SingleRequest: Sendable, Equatable {
    /// When it ended.
    package var time: Timestamp?
    /// The member, pod, host or file that logged it.
    package var source: String?
    package var verb: String
    /// Its first key, or the prefix of its range; bytes that are not text are written as `\xNN`.
    package var key: String?
    /// Whether it concerns a range of keys.
    package var isRange: Bool
    package var client: String?
    package var duration: Duration
    /// The size of request and response.
    package var bytes: Int64?
}

/// An election, a delay, a start or a crash; the same message within a minute continues the event.
package struct LogEvent: Sendable, Equatable {
    package enum Kind: String, Sendable, CaseIterable {
        case leaderElected = "LeaderElected"
        case leaderLost = "LeaderLost"
        case electionStarted = "ElectionStarted"
        /// Syncing the write-ahead log took more than a second.
        case slowDisk = "SlowDisk"
        /// The leader sent a heartbeat late.
        case lateHeartbeat = "LateHeartbeat"
        /// Reads waited for the confirmation of the quorum.
        case slowQuorum = "SlowQuorum"
        /// A member was defragmented, which blocks its requests.
        case defragmented = "Defragmented"
        case memberStarted = "MemberStarted"
        /// A member ended with a panic or a fatal error.
        case memberCrashed = "MemberCrashed"
    }

    package var kind: Kind
    /// The time of its first line.
    package var time: Timestamp?
    /// The time of its last line.
    package var until: Timestamp?
    package var count: Int64
    /// The member, pod, host or file that logged it first.
    package var source: String?
    /// The longest duration in its lines.
    package var longest: Duration?
    /// The ID, in hexadecimal, of the elected or lost leader.
    package var leader: String?
    /// The source that is the log of that leader.
    package var leaderSource: String?
    package var term: Int64?
    /// The message of a crash.
    package var cause: String?
}
