/// The rules that one instance of a gateway applies, from all policies of the gateway.
public struct GatewayLimits: Structure {
    /// The rules; of those with the same priority, the first wins.
    public var rules: [GatewayRule] = []

    public init(rules: [GatewayRule]) { self.rules = rules }

    /// Creates limits without rules.
    public init() {}

    public static let fields: [Field<GatewayLimits>] = [
        Field("rules", \.rules, "The rules; of those with the same priority, the first wins.")
    ]
}

/// A rule of a policy with everything that an instance needs to apply it.
public struct GatewayRule: Structure {
    public var policy: String = ""
    public var generation: Int64 = 0
    /// Whether the rule limits or only counts.
    public var mode: TrafficMode = .observe
    /// The sets of keys that the rule never limits.
    public var exempt: [TrafficExemption] = []
    public var rule: TrafficRule = TrafficRule()
    public var limits: TrafficClass = TrafficClass()
    /// The part of the limits that this instance gets, from 0 to 1.
    public var share: Double = 1

    public init() {}

    public static let fields: [Field<GatewayRule>] = [
        Field("policy", \.policy, "The name of the policy."),
        Field("generation", \.generation, "The generation of the policy's spec."),
        Field("mode", \.mode, "Whether the rule limits or only counts."),
        Field("exempt", \.exempt, "The sets of keys that the rule never limits."),
        Field("rule", \.rule, "Which requests the rule matches."),
        Field("limits", \.limits, "The limits of the rule, for all instances together."),
        Field("share", \.share, "The part of the limits that this instance gets.", .within(0.0001, 1)),
    ]
}

/// What one rule has done in one instance, since the instance started or the rule changed.
public struct TrafficRuleCount: Structure {
    public var policy: String = ""
    public var generation: Int64 = 0
    public var rule: String = ""
    /// Whether requests were really delayed and rejected, or only would have been.
    public var mode: TrafficMode = .observe
    public var matched: Int64 = 0
    public var delayed: Int64 = 0
    public var rejected: Int64 = 0
    public var waiting: Int64 = 0
    /// The matching requests per second, in the last seconds.
    public var demand: Double = 0
    /// The part of the limits that the instance has, from 0 to 1.
    public var share: Double = 1
    /// The client whose request was last delayed or rejected; empty if none was.
    public var lastClient: String = ""
    /// Whether the rule cannot match, because the instance does not know the used quota.
    public var lacksQuota: Bool = false

    public init() {}

    public static let fields: [Field<TrafficRuleCount>] = [
        Field("policy", \.policy, "The name of the policy."),
        Field("generation", \.generation, "The generation of the policy's spec that the instance applies."),
        Field("rule", \.rule, "The name of the rule."),
        Field("mode", \.mode, "Whether requests were really delayed and rejected, or only would have been."),
        Field("matched", \.matched, "The number of requests that the rule applied to."),
        Field("delayed", \.delayed, "The number of requests that passed after a wait."),
        Field("rejected", \.rejected, "The number of rejected requests."),
        Field("waiting", \.waiting, "The number of requests that wait now."),
        Field("demand", \.demand, "The matching requests per second, in the last seconds."),
        Field("share", \.share, "The part of the limits that the instance has, from 0 to 1."),
        Field("lastClient", \.lastClient, "The client whose request was last delayed or rejected."),
        Field("lacksQuota", \.lacksQuota, "Whether the rule cannot match, because the used quota is not known."),
    ]
}
