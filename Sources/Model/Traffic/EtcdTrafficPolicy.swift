/// Limits for the requests that pass through a gateway.
public struct EtcdTrafficPolicy: SpecifiedResource {
    public static let summary: String =
        "Limits for the requests that pass through an EtcdGateway. By default it only shows what it would limit."
    public static let kind: Kind = Kind(
        "EtcdTrafficPolicy", plural: "etcdtrafficpolicies", shortNames: ["etp"], reportsReady: true)

    @usableFromInline var parts: RecordParts<EtcdTrafficPolicySpec, EtcdTrafficPolicyStatus> = RecordParts()

    @inlinable public var metadata: ObjectMeta {
        unsafeAddress { parts.metadata.address }
        _modify { yield &parts.metadata.content }
    }

    @inlinable public var spec: EtcdTrafficPolicySpec {
        unsafeAddress { parts.spec.address }
        _modify { yield &parts.spec.content }
    }

    @inlinable public var status: EtcdTrafficPolicyStatus {
        unsafeAddress { parts.status.address }
        _modify { yield &parts.status.content }
    }

    public init() {}

    public static let fields: [Field<EtcdTrafficPolicy>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The gateway, the classes and the rules.", required: true),
        Field("status", \.status, "What each rule has done, written by the controller."),
    ]

    public static let columns: [Column<EtcdTrafficPolicy>] = [
        Column("Ready", "Whether all instances of the gateway apply the policy.") { record in
            .string((record.status.conditions[.ready]?.status ?? .unknown).rawValue)
        },
        Column("Gateway", "The gateway that applies the policy.") { record in .string(record.spec.gatewayRef.name) },
        Column("Mode", "Whether the policy limits or only counts.") { record in .string(record.spec.mode.rawValue) },
        Column("Rules", "The number of rules.", type: .integer) { record in .integer(Int64(record.spec.rules.count)) },
        Column("Matched", "The number of requests that a rule applied to.", type: .integer) { record in
            record.status.sum { $0.matched }
        },
        Column("Delayed", "The number of requests that were delayed, or would be.", type: .integer) { record in
            record.status.sum { $0.delayed ?? $0.wouldDelay }
        },
        Column("Rejected", "The number of requests that were rejected, or would be.", type: .integer) { record in
            record.status.sum { $0.rejected ?? $0.wouldReject }
        },
        .age,
        Column("Message", "The message of the condition Ready.", wide: true) { record in
            .string(record.status.conditions[.ready]?.message ?? "")
        },
    ]

    /// The rules as a gateway with one instance gets them.
    public var gatewayRules: [GatewayRule] {
        spec.rules.compactMap { rule in
            guard let limits = spec.classes.first(where: { $0.name == rule.className }) else { return nil }
            var whole = GatewayRule()
            (whole.policy, whole.generation) = (metadata.name, metadata.generation ?? 0)
            (whole.mode, whole.exempt, whole.rule, whole.limits) = (spec.mode, spec.exemptions, rule, limits)
            return whole
        }
    }

    /// Shows the default of `exempt` in the stored record.
    public mutating func applyDefaults() { spec.exempt = spec.exemptions }

    /// Checks that names are unique, that each rule has its class, and that each rule can match.
    public func validate() -> [FieldProblem] { spec.validate(at: "spec") }
}

/// Whether a policy limits requests or only counts them.
public enum TrafficMode: String, Choice {
    /// All requests pass; the status shows what would be limited.
    case observe = "Observe"
    /// Requests are delayed and rejected.
    case enforce = "Enforce"
}

/// A set of keys that a policy never limits.
public enum TrafficExemption: String, Choice {
    /// The keys that keep Kubernetes alive: its health check, its leases and its compaction.
    case kubernetes = "Kubernetes"
}

/// The gateway, the classes and the rules of a policy.
public struct EtcdTrafficPolicySpec: Structure {
    public var gatewayRef: LocalReference = LocalReference()
    /// Whether the policy limits requests or only counts them.
    public var mode: TrafficMode = .observe
    /// The sets of keys that the policy never limits; nil for the default.
    public var exempt: [TrafficExemption]?
    public var classes: [TrafficClass] = []
    public var rules: [TrafficRule] = []

    public init() {}

    /// The sets of keys that the policy never limits.
    public var exemptions: [TrafficExemption] { exempt ?? [.kubernetes] }

    public static let fields: [Field<EtcdTrafficPolicySpec>] = [
        Field("gatewayRef", \.gatewayRef, "The EtcdGateway that applies the policy.", required: true),
        Field(
            "mode", \.mode,
            "Observe lets all requests pass and shows in the status what would be limited. Enforce delays and rejects."),
        Field(
            "exempt", \.exempt,
            "The sets of keys that the policy never limits. The default is [Kubernetes]: compact_rev_key, "
                + "/registry/health, /registry/leases/ and /registry/masterleases/. Write [] for none.",
            keepsEmpty: true),
        Field("classes", \.classes, "The limits that rules can name.", .atMost(100), .keyed(by: "name")),
        Field(
            "rules", \.rules, "Which requests get which class. The matching rule with the highest priority applies.",
            .atMost(100), .keyed(by: "name")),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        for (list, names) in [("classes", classes.map(\.name)), ("rules", rules.map(\.name))] {
            for (index, name) in names.enumerated() {
                let place = path.appending(list).appending(index).appending("name")
                if !ObjectMeta.isSubdomain(name) || name.utf8.count > 63 {
                    let advice = "use at most 63 lower-case letters, digits, '-' and '.'"
                    problems.append(FieldProblem(place, .invalid, "\"\(name)\" is not a valid name; \(advice)"))
                } else if names[..<index].contains(name) {
                    problems.append(FieldProblem(place, .duplicate, "\"\(name)\" is used twice; rename one of them"))
                }
            }
        }
        for (index, limits) in classes.enumerated() {
            problems += limits.validate(at: path.appending("classes").appending(index))
        }
        for (index, rule) in rules.enumerated() {
            problems += rule.validate(at: path.appending("rules").appending(index), classes: classes.map(\.name))
        }
        return problems
    }
}

/// What the rules of a policy have done.
public struct EtcdTrafficPolicyStatus: Structure {
    public var rules: [TrafficRuleStatus] = []
    public var countedTime: Timestamp?
    public var observedGeneration: Int64?
    public var conditions: [Condition] = []

    public init() {}

    public static let fields: [Field<EtcdTrafficPolicyStatus>] = [
        Field(
            "rules", \.rules,
            "The counts of each rule, summed over the instances that answer. An instance counts from 0 when it "
                + "starts and when the rule changes."),
        Field("countedTime", \.countedTime, "When the counts last changed."),
        Field("observedGeneration", \.observedGeneration, "The generation of the spec that the status is based on."),
        Field("conditions", \.conditions, "The conditions of the policy.", .keyed(by: "type")),
    ]

    fileprivate func sum(_ count: (TrafficRuleStatus) -> Int64?) -> Value {
        let counts = rules.compactMap(count)
        return counts.isEmpty ? .null : .integer(counts.reduce(0, &+))
    }
}

/// What one rule has done in all instances of its gateway.
public struct TrafficRuleStatus: Structure {
    public var name: String = ""
    public var matched: Int64 = 0
    /// The number of requests that passed after a wait; nil in the mode Observe.
    public var delayed: Int64?
    /// The number of rejected requests; nil in the mode Observe.
    public var rejected: Int64?
    /// The number of requests that would pass after a wait; nil in the mode Enforce.
    public var wouldDelay: Int64?
    /// The number of requests that would be rejected; nil in the mode Enforce.
    public var wouldReject: Int64?
    /// The clients whose requests were last limited, at most one for each instance.
    public var lastClients: [String] = []

    public init() {}

    public static let fields: [Field<TrafficRuleStatus>] = [
        Field("name", \.name, "The name of the rule."),
        Field("matched", \.matched, "The number of requests that the rule applied to."),
        Field("delayed", \.delayed, "In the mode Enforce, the number of requests that passed after a wait."),
        Field("rejected", \.rejected, "In the mode Enforce, the number of rejected requests."),
        Field("wouldDelay", \.wouldDelay, "In the mode Observe, the number of requests that would wait and then pass."),
        Field("wouldReject", \.wouldReject, "In the mode Observe, the number of requests that would be rejected."),
        Field(
            "lastClients", \.lastClients,
            "The clients whose requests were last limited, or would be; at most one for each instance."),
    ]
}
