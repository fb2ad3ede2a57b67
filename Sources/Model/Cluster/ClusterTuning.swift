/// How bbolt keeps the free pages of a database in memory.
public enum FreelistType: String, Choice {
    /// A sorted list, which becomes slow with many free pages.
    case array = "Array"
    case map = "Map"
}

/// Settings of etcd that have the same name here for every version.
public struct ClusterTuning: Structure {
    public var batchInterval: Duration?
    public var batchLimit: Int?
    public var compactionBatchLimit: Int?
    public var compactionPause: Duration?
    public var freelist: FreelistType?
    public var heartbeatInterval: Duration?
    public var electionTimeout: Duration?

    /// Creates a value that leaves etcd's defaults.
    public init() {}

    public static let fields: [Field<ClusterTuning>] = [
        Field(
            "batchInterval", \.batchInterval,
            "The longest time for which writes are collected before the database commits them; 100ms if not given. "
                + "Collected writes are safe in the write-ahead log.", .between(.milliseconds(1), .seconds(10))),
        Field(
            "batchLimit", \.batchLimit, "The largest number of writes that are collected; 10000 if not given.",
            .range(1...1_000_000)),
        Field(
            "compactionBatchLimit", \.compactionBatchLimit,
            "The number of revisions that a compaction removes at once, while writes wait; 1000 if not given.",
            .range(10...1_000_000)),
        Field(
            "compactionPause", \.compactionPause,
            "The pause between two batches of a compaction; 10ms if not given. Needs etcd 3.5.16 or later.",
            .between(.milliseconds(1), .seconds(10))),
        Field(
            "freelist", \.freelist,
            "How the free pages of the database are kept. Map is faster with many of them. If not given, Array in "
                + "etcd 3.4 and Map later."),
        Field(
            "heartbeatInterval", \.heartbeatInterval,
            "The time between two heartbeats of the leader, about the round trip between members; 100ms if not given.",
            .between(.milliseconds(10), .seconds(10))),
        Field(
            "electionTimeout", \.electionTimeout,
            "How long a follower waits for a heartbeat before it starts an election; at least 5 heartbeats, and 1s if "
                + "not given.", .between(.milliseconds(50), .seconds(50))),
    ]

    /// A field that is set, with its flag.
    private struct Setting {
        let field: String
        /// The name of the flag without `experimental-`.
        let flag: String
        let value: String
        /// The first version in which the flag is not experimental.
        var stable: EtcdVersion = EtcdVersion(0, 0, 0)
        /// The first version that has the flag.
        var since: EtcdVersion = EtcdVersion(0, 0, 0)

        var names: [String] { [flag, "experimental-\(flag)"] }
    }

    /// The fields that are set; the flags come from `etcd --help` of each version.
    private var settings: [Setting] {
        func milliseconds(_ time: Duration) -> String { "\(time.nanoseconds / 1_000_000)" }
        let (v35, v36) = (EtcdVersion(3, 5, 0), EtcdVersion(3, 6, 0))
        let all: [Setting?] = [
            batchInterval.map { Setting(field: "batchInterval", flag: "backend-batch-interval", value: $0.goText) },
            batchLimit.map { Setting(field: "batchLimit", flag: "backend-batch-limit", value: "\($0)") },
            compactionBatchLimit.map {
                Setting(field: "compactionBatchLimit", flag: "compaction-batch-limit", value: "\($0)", stable: v36)
            },
            compactionPause.map {
                Setting(
                    field: "compactionPause", flag: "compaction-sleep-interval", value: $0.goText, stable: v36,
                    since: EtcdVersion(3, 5, 16))
            },
            freelist.map {
                Setting(
                    field: "freelist", flag: "backend-bbolt-freelist-type", value: $0.rawValue.lowercased(), stable: v35
                )
            },
            heartbeatInterval.map {
                Setting(field: "heartbeatInterval", flag: "heartbeat-interval", value: milliseconds($0))
            },
            electionTimeout.map {
                Setting(field: "electionTimeout", flag: "election-timeout", value: milliseconds($0))
            },
        ]
        return all.compactMap(\.self)
    }

    /// The flags for an etcd version, by name.
    ///
    /// A flag that the version lacks is left out: members pass through such versions during an upgrade.
    public func flags(for version: String) -> [String: String] {
        guard let version = EtcdVersion(version) else { return [:] }
        var flags: [String: String] = [:]
        for setting in settings where version >= setting.since {
            flags[setting.names[version < setting.stable ? 1 : 0]] = setting.value
        }
        return flags
    }

    /// The field that sets a flag, under its name in any version; nil if none does.
    func field(setting flag: String) -> String? { settings.first { $0.names.contains(flag) }?.field }

    /// The problems of the tuning of a spec, with its version and its additional flags.
    static func problems(of spec: EtcdClusterSpec, at path: FieldPath) -> [FieldProblem] {
        guard let tuning = spec.tuning else { return [] }
        var problems: [FieldProblem] = []
        func problem(_ field: String, _ message: String) {
            problems.append(FieldProblem(path.appending("tuning").appending(field), .invalid, message))
        }
        for flag in spec.args.keys.sorted() {
            guard let field = tuning.field(setting: flag) else { continue }
            let message = "spec.tuning.\(field) sets the same flag; remove one of them"
            problems.append(FieldProblem(path.appending("args").appending(flag), .duplicate, message))
        }
        if let version = spec.version.flatMap({ EtcdVersion($0) }) {
            for setting in tuning.settings where version < setting.since {
                problem(
                    setting.field, "etcd \(version) has no such setting; remove it, or use \(setting.since) or later")
            }
        }
        let times = [("heartbeatInterval", tuning.heartbeatInterval), ("electionTimeout", tuning.electionTimeout)]
        for case (let field, let time?) in times where time.nanoseconds % 1_000_000 != 0 {
            problem(field, "\(time.goText) is not a whole number of milliseconds; write it like \"250ms\"")
        }
        // etcd does not start otherwise (`embed.Config.Validate`).
        let (beat, timeout) = (spec.heartbeatInterval, spec.electionTimeout)
        if let field = times.last(where: { $0.1 != nil })?.0, timeout < beat * 5 {
            problem(
                field,
                "the election timeout of \(timeout.goText) is less than 5 heartbeats of \(beat.goText); set "
                    + "electionTimeout to at least \((beat * 5).goText), or shorten heartbeatInterval")
        }
        return problems
    }
}

extension EtcdClusterSpec {
    /// The time between two heartbeats: from `tuning`, from `args`, or etcd's default.
    public var heartbeatInterval: Duration {
        tuning?.heartbeatInterval ?? .milliseconds(args["heartbeat-interval"].flatMap { Int32($0) } ?? 100)
    }

    /// How long a follower waits before an election: from `tuning`, from `args`, or etcd's default.
    public var electionTimeout: Duration {
        tuning?.electionTimeout ?? .milliseconds(args["election-timeout"].flatMap { Int32($0) } ?? 1000)
    }
}
