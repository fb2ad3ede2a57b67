/// A group of clusters that an ``EtcdRollout`` changes and observes before it changes the next group.
public struct Wave: Structure {
    public var name: String = ""
    public var selector: [String: String] = [:]
    /// The share of the clusters without a wave by label that this wave and the earlier ones cover.
    public var percent: Int?
    public var atOnce: Int = 1
    /// How long the changed clusters must be observed to be well before the next wave begins.
    public var soak: Duration = .seconds(900)
    /// Whether the wave begins only after an approval.
    public var approval: Bool = false
    /// The times at which the change of a cluster may begin; at any time if there are none.
    public var windows: [MaintenanceWindow] = []

    /// The waves of a rollout that names none.
    public static let standard: [Wave] = [
        Wave(name: "canary", percent: 1, atOnce: 1), Wave(name: "early", percent: 25, atOnce: 5),
        Wave(name: "rest", percent: 100, atOnce: 10),
    ]

    /// Creates a wave with all remaining clusters.
    public init() {}

    public init(name: String, percent: Int?, atOnce: Int) {
        (self.name, self.percent, self.atOnce) = (name, percent, atOnce)
    }

    public static let fields: [Field<Wave>] = [
        Field("name", \.name, "The name; wave-1, wave-2 and so on if not given."),
        Field(
            "selector", \.selector,
            "The labels of the wave's clusters. A cluster belongs to the first wave whose selector it matches.",
            .atMost(32)),
        Field(
            "percent", \.percent,
            "The share that this wave and the earlier ones cover, of the clusters that match no wave's selector; 100 "
                + "if not given. The least important clusters come first: by the number in the label "
                + "lodestone.dev/importance (0 if missing), then by members, then by database size.", .range(1...100)),
        Field(
            "atOnce", \.atOnce, "How many clusters change at the same time. The budget of disruption applies too.",
            .range(1...200)),
        Field(
            "soak", \.soak,
            "How long the changed clusters must be observed to be well before the next wave begins. Time without "
                + "evidence does not count, and each inspection must have run since the change.",
            .between(.zero, .seconds(30 * 86400))),
        Field("approval", \.approval, "Whether the wave begins only when spec.approved has its name."),
        Field(
            "windows", \.windows,
            "The times at which the change of a cluster may begin; at any time if there are none. A change that has "
                + "begun continues.", .atMost(32)),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        if !ObjectMeta.isSubdomain(name) || name.utf8.count > 63 {
            problems.append(
                FieldProblem(
                    path.appending("name"), .invalid,
                    "\"\(name)\" is not a valid name: use at most 63 lower-case letters, digits and '-'"))
        }
        if !selector.isEmpty, percent != nil {
            problems.append(FieldProblem(path, .invalid, "has a selector and a percentage; remove one"))
        }
        for (index, window) in windows.enumerated() {
            do throws(ScheduleError) {
                _ = try CronLine(window.schedule)
            } catch {
                let field = path.appending("windows").appending(index).appending("schedule")
                problems.append(FieldProblem(field, .invalid, error.description))
            }
        }
        return problems
    }
}

/// When an ``EtcdRollout`` stops by itself.
public struct WaveStopRules: Structure {
    /// How long a changed cluster must be worse than before.
    public var lasting: Duration = .seconds(60)
    public var ignoredFindings: [FindingCode] = []
    /// By how many percent reads must be slower than before.
    public var slowerPercent: Int = 100
    /// By how much time reads must be slower than before.
    public var slowerBy: Duration = .milliseconds(20)
    /// By how many percentage points the share of failed reads or writes must rise.
    public var failedPercent: Int = 10
    /// By how many percent the rate of writes must fall.
    public var fewerWritesPercent: Int = 90

    public init() {}

    public static let fields: [Field<WaveStopRules>] = [
        Field(
            "lasting", \.lasting,
            "How long a new warning, a new critical finding, slower reads, failed requests, fewer writes or a failed "
                + "backup must last. No further cluster begins meanwhile. A failed change and a member that ends "
                + "unexpectedly stop the rollout at once.",
            .between(.zero, .seconds(3600))),
        Field("ignoredFindings", \.ignoredFindings, "The codes of findings that stop nothing.", .atMost(200)),
        Field(
            "slowerPercent", \.slowerPercent,
            "By how many percent the linearizable reads of a changed cluster must be slower than before its wave, "
                + "beyond what the unchanged clusters have slowed down. slowerBy must be exceeded too.",
            .range(10...100_000)),
        Field(
            "slowerBy", \.slowerBy, "By how much time these reads must be slower.", .between(.zero, .seconds(60))),
        Field(
            "failedPercent", \.failedPercent,
            "By how many percentage points the share of failed reads or of failed writes must rise; it must also rise "
                + "by half. All errors count, also those that etcd blames on the client. Needs the checkup. 100 turns "
                + "the rule off.", .range(1...100)),
        Field(
            "fewerWritesPercent", \.fewerWritesPercent,
            "By how many percent the rate of writes must stay below the lowest one before the change. Applies only to "
                + "a cluster whose clients wrote regularly. 100 turns the rule off.", .range(10...100)),
    ]
}
