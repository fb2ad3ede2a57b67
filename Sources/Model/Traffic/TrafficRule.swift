/// Which requests get the limits of a class; a request must meet everything that the rule names.
public struct TrafficRule: Structure {
    public var name: String = ""
    public var priority: Int = 0
    public var className: String = ""
    /// The prefix of the keys; empty for all keys.
    public var prefix: String = ""
    /// The verbs; empty for the default.
    public var verbs: [TrafficVerb] = []
    /// The clients; empty for all.
    public var clients: TrafficClientSelector = TrafficClientSelector()
    public var when: TrafficConditions = TrafficConditions()
    public var bucketPer: TrafficBuckets = TrafficBuckets()

    /// Creates a rule that matches all reads and writes of keys.
    public init() {}

    private static let keyVerbs: [TrafficVerb] = [.range, .put, .deleteRange, .txn]
    /// The verbs that a rule can limit; the others keep clients and the cluster alive, or wait without end.
    package static let limitedVerbs: [TrafficVerb] = keyVerbs + [.leaseRead, .leaseRevoke, .authenticate]

    /// The verbs that the rule matches; a full database must still allow reads and deletions.
    public var matchedVerbs: [TrafficVerb] {
        !verbs.isEmpty ? verbs : when.quotaUsedPercent != nil ? [.put] : Self.keyVerbs
    }

    public static let fields: [Field<TrafficRule>] = [
        Field("name", \.name, "The name in the status and in metrics.", required: true),
        Field(
            "priority", \.priority,
            "Of the matching rules, the one with the highest priority applies; with equal priorities, the first.",
            .range(-1_000_000...1_000_000)),
        Field("class", \.className, "The name of the class. Each rule has its own buckets.", required: true),
        Field(
            "prefix", \.prefix,
            "The prefix of the keys, such as /registry/events/; all keys if there is none. A range matches if it "
                + "overlaps the prefix.",
            Rule { $0.utf8.count > 1024 ? (.invalid, "is too long; use at most 1024 bytes") : nil }),
        Field(
            "verbs", \.verbs,
            "Range, Put and DeleteRange, which also match inside transactions; Txn, LeaseRead, LeaseRevoke or "
                + "Authenticate. The default is all reads and writes of keys, or Put with when.quotaUsedPercent.",
            .atMost(20)),
        Field("clients", \.clients, "The clients; all if there are none. A client must be in one of the lists."),
        Field("when", \.when, "The conditions under which the rule applies; all must be met."),
        Field("bucketPer", \.bucketPer, "How the requests are divided into buckets; by default they share one."),
    ]

    func validate(at path: FieldPath, classes: [String]) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        if !classes.contains(className) {
            let advice =
                closestWord(to: className, among: classes).map { "did you mean \"\($0)\"?" } ?? "add it to spec.classes"
            problems.append(
                FieldProblem(path.appending("class"), .missing, "there is no class \"\(className)\"; \(advice)"))
        }
        for (index, verb) in verbs.enumerated() {
            guard let problem = problem(with: verb) else { continue }
            problems.append(FieldProblem(path.appending("verbs").appending(index), .invalid, problem))
        }
        if when.scannedKeys != nil, matchedVerbs == [.put] {
            problems.append(
                FieldProblem(
                    path.appending("when").appending("scannedKeys"), .invalid,
                    "the rule matches only Put, which scans no keys; add Range to verbs, or remove this condition"))
        }
        return problems
    }

    private func problem(with verb: TrafficVerb) -> String? {
        if !Self.limitedVerbs.contains(verb) {
            let allowed = Self.limitedVerbs.map(\.rawValue).joined(separator: ", ")
            return "\(verb.rawValue) is never limited; use one of \(allowed)"
        }
        if when.quotaUsedPercent != nil, verb == .deleteRange || verb == .leaseRevoke {
            return "\(verb.rawValue) frees space and must pass when the database is full; remove it, or remove "
                + "when.quotaUsedPercent"
        }
        if !Self.keyVerbs.contains(verb), !prefix.isEmpty || bucketPer.prefixDepth != nil || when.usesAnswers {
            return "\(verb.rawValue) names no keys; give it a rule without prefix, prefixDepth, scannedKeys, "
                + "responseBytes and latency"
        }
        return nil
    }
}

/// The clients of a rule; a client must be in one of the lists.
public struct TrafficClientSelector: Structure {
    public var users: [String] = []
    public var certificateNames: [String] = []
    public var networks: [TrafficNetwork] = []

    public init() {}

    /// Whether all clients are selected.
    public var isEmpty: Bool { users.isEmpty && certificateNames.isEmpty && networks.isEmpty }

    public static let fields: [Field<TrafficClientSelector>] = [
        Field(
            "users", \.users, "The etcd users, who log in with a password or a certificate.", .atMost(100), names),
        Field("certificateNames", \.certificateNames, "The common names of client certificates.", .atMost(100), names),
        Field("networks", \.networks, "The addresses and networks, such as 10.0.3.7 or 10.0.0.0/8.", .atMost(100)),
    ]

    private static var names: Rule<[String]> {
        Rule { $0.contains("") ? (.invalid, "contains an empty name; remove it") : nil }
    }
}

/// The conditions under which a rule applies.
public struct TrafficConditions: Structure {
    public var scannedKeys: Int64?
    public var responseBytes: ByteCount?
    public var latency: Duration?
    /// The database uses at least this part of its quota.
    public var quotaUsedPercent: Int?

    /// Creates conditions that are always met.
    public init() {}

    /// Whether a condition depends on recent answers.
    public var usesAnswers: Bool { scannedKeys != nil || responseBytes != nil || latency != nil }

    public static let fields: [Field<TrafficConditions>] = [
        Field(
            "scannedKeys", \.scannedKeys,
            "The range recently had more keys than this, whatever the limit of the request. Unknown ranges run one "
                + "at a time.", .range(1...1_000_000_000)),
        Field("responseBytes", \.responseBytes, "A recent answer for the same key or range was larger than this."),
        Field(
            "latency", \.latency, "A recent answer for the same key or range took longer than this.",
            .between(.milliseconds(1), .seconds(600))),
        Field(
            "quotaUsedPercent", \.quotaUsedPercent,
            "The database of a member uses at least this part of its quota, in percent. Deletions always pass.",
            .range(1...100)),
    ]
}

/// How the requests of a rule are divided into buckets, each with the limits of the class.
public struct TrafficBuckets: Structure {
    /// The number of a key's first segments that select its bucket; nil if keys select none.
    public var prefixDepth: Int?
    public var client: Bool = false

    public init() {}

    public static let fields: [Field<TrafficBuckets>] = [
        Field(
            "prefixDepth", \.prefixDepth,
            "A bucket for each prefix of this many segments; with 3, /registry/events/NAMESPACE/. Beyond 1,024 busy "
                + "buckets of a rule, requests share one.", .range(1...16)),
        Field("client", \.client, "Whether each client has its own buckets."),
    ]
}
