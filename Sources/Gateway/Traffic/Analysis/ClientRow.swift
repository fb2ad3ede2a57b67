import Model

/// What a meter knows about one client.
struct ClientRow: NameTableRow {
    /// Requests and bytes in a second.
    struct Level: BitwiseCopyable {
        var requests: Double = 0
        var bytes: Double = 0

        var reported: ClientLevel {
            var level = ClientLevel()
            (level.requests, level.bytes) = (requests.thousandths, bytes.rounded())
            return level
        }

        mutating func approach(_ target: Level, by share: Double) {
            requests += (target.requests - requests) * min(1, share)
            bytes += (target.bytes - bytes) * min(1, share)
        }
    }

    var tally: TrafficTally = TrafficTally()
    /// The resources with most of the requests, and with most of the bytes.
    var frequent: MajorityVote = MajorityVote()
    var heavy: MajorityVote = MajorityVote()
    /// Whether the meter has stored who the client is.
    var isNamed: Bool = false
    var calls: Int = 0
    var lists: Int = 0
    private(set) var recent: Level = Level()
    private(set) var usual: Level = Level()

    /// A client that pauses keeps its row, so that its usual traffic is still known when it returns.
    var weight: Double { Double(tally.requests) + Double(calls) + usual.requests * 60 + usual.bytes / 1000 }

    /// Whether the client has been away for hours.
    var isForgotten: Bool { tally.isEmpty && calls == 0 && usual.requests < 1e-4 && usual.bytes < 1 }

    /// Learns from the slice that has ended, and begins the next.
    ///
    /// - Parameters:
    ///   - seconds: The length of the slice.
    ///   - age: The seconds since the start of the meter.
    ///   - limits: What is abnormal.
    mutating func turn(after seconds: Double, age: Double, _ limits: TrafficGrowthLimits) {
        let level = Level(
            requests: Double(tally.present.requests) / seconds, bytes: Double(tally.present.bytes) / seconds)
        // Half of the limits: the traffic may be spread over instances, and slices differ.
        let factor = Double(limits.factor)
        let isAbnormal =
            level.requests * 2 > max(usual.requests * max(4, factor), Double(limits.requestsPerSecond))
            || level.bytes * 2 > max(usual.bytes * max(4, factor), Double(limits.bytesPerSecond.bytes))
        // A flood must not become usual within minutes, but lasting growth must within hours.
        let hasLearned = age - seconds >= limits.learnFor.seconds
        usual.approach(level, by: seconds / (isAbnormal && hasLearned ? 86400 : min(age, 3600)))
        recent.approach(level, by: seconds / min(age, 60))
        tally.turn()
        frequent.age()
        heavy.age()
    }
}

/// What a meter knows about one verb with one key, range or prefix.
struct KeyRow: NameTableRow {
    var tally: TrafficTally = TrafficTally()
    var client: MajorityVote = MajorityVote()
    /// The position in `TrafficVerb.allCases`.
    var verb: Int = 0
    var isRange: Bool = false
    /// Whether the last answer had few keys and bytes.
    var isKnownSmall: Bool = false

    /// A large answer counts like many requests.
    var weight: Double { Double(tally.requests) + Double(tally.present.bytes) / 16384 }
}
