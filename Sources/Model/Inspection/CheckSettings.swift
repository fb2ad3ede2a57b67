/// The checkup of a cluster: one inspection that gathers evidence once and judges it by a catalogue of checks.
public struct CheckupSwitch: Structure {
    public var enabled = true
    /// The interval between two runs; 5 minutes if not given.
    public var interval: Duration? = .seconds(300)
    /// The time limit of one run.
    public var timeout: Duration? = .seconds(20)
    public var checks: [String: CheckSettings] = [:]

    /// Creates the default: all checks are enabled.
    public init() {}

    public static let fields: [Field<CheckupSwitch>] = [
        Field("enabled", \.enabled, "Whether the inspection is enabled."),
        Field("interval", \.interval, "The interval between two runs.", .between(.seconds(1), .seconds(86400))),
        Field("timeout", \.timeout, "The time limit of one run.", .between(.milliseconds(100), .seconds(3600))),
        Field(
            "checks", \.checks, "The checks whose settings differ from their defaults, by name, such as `quota`.",
            .atMost(100)),
    ]

    var common: InspectionSwitch {
        var common = InspectionSwitch()
        (common.enabled, common.interval, common.timeout) = (enabled, interval, timeout)
        return common
    }
}

public struct CheckSettings: Structure {
    public var enabled = true
    public var limits: [String: Int64] = [:]

    public init() {}

    public static let fields: [Field<CheckSettings>] = [
        Field("enabled", \.enabled, "Whether the check is enabled."),
        Field("limits", \.limits, "The limits that differ from their defaults, by name.", .atMost(100)),
    ]
}

public struct CheckResult: Structure {
    public var name = ""
    /// The verdict: Healthy, Degraded, or Unknown if evidence is missing.
    public var verdict = Verdict.unknown
    public var message = ""

    public init() {}

    public init(name: String, verdict: Verdict, message: String) {
        self.name = name
        self.verdict = verdict
        self.message = message
    }

    public static let fields: [Field<CheckResult>] = [
        Field("name", \.name, "The name of the check."),
        Field("verdict", \.verdict, "The verdict: Healthy, Degraded, or Unknown if evidence is missing."),
        Field("message", \.message, "The most important figures, or the reason for the verdict."),
    ]
}
