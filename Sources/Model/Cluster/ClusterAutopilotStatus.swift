/// What the autopilot of a cluster has decided and advises.
public struct ClusterAutopilotStatus: Structure {
    public var settings: AutopilotSettings = AutopilotSettings()
    /// The values in the spec when the autopilot last read it; a field that differs now was edited.
    public var declared: AutopilotSettings = AutopilotSettings()
    public var editTime: Timestamp?
    /// Whether the members are getting a value that cannot wait.
    public var isUrgent: Bool = false
    /// The last decisions, newest first.
    public var decisions: [AutopilotDecision] = []
    /// The advice that the autopilot does not apply.
    public var advice: [Advice] = []
    public var adviceTime: Timestamp?
    /// What keeps the autopilot from a change that the cluster needs, in one word; empty if nothing does.
    public var obstacle: String = ""
    public var message: String = ""

    public static let keptDecisions: Int = 20

    public init() {}

    /// Documents have the field only if it is true.
    private var urgent: Bool? {
        get { isUrgent ? true : nil }
        set { isUrgent = newValue ?? false }
    }

    public static let fields: [Field<ClusterAutopilotStatus>] = [
        Field("settings", \.settings, "The values that the members get instead of those in the spec."),
        Field("declared", \.declared, "The values in the spec; an edit of one ends the autopilot's value for it."),
        Field("editTime", \.editTime, "When the autopilot began, or last found one of these values edited."),
        Field("urgent", \.urgent, "True while the members get a value that cannot wait."),
        Field("decisions", \.decisions, "The last 20 decisions, newest first."),
        Field("advice", \.advice, "The advice that the autopilot does not apply."),
        Field("adviceTime", \.adviceTime, "When the advice was last renewed."),
        Field("obstacle", \.obstacle, "What keeps the autopilot from a change that the cluster needs, in one word."),
        Field("message", \.message, "What the autopilot waits for, or what keeps it from a change."),
    ]
}

/// The values of a spec that the autopilot can change.
public struct AutopilotSettings: Structure {
    public var quota: ByteCount?
    public var memory: ByteCount?
    public var cpu: CPUCount?

    /// Creates settings without values.
    public init() {}

    public init(of spec: EtcdClusterSpec) {
        (quota, memory, cpu) = (spec.storage.quota, spec.resources?.memory, spec.resources?.cpu)
    }

    public static let fields: [Field<AutopilotSettings>] = [
        Field("quota", \.quota, "The quota."),
        Field("memory", \.memory, "The memory of a member."),
        Field("cpu", \.cpu, "The CPU of a member."),
    ]
}

/// One change that the autopilot has made, or has given up.
public struct AutopilotDecision: Structure {
    public var time: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var subject: Advice.Subject = .quota
    public var from: String = ""
    public var to: String = ""
    public var reason: String = ""
    public var message: String = ""

    public init() {}

    public static let fields: [Field<AutopilotDecision>] = [
        Field("time", \.time, "When the change was decided."),
        Field("subject", \.subject, "What was changed: Quota, Memory or CPU."),
        Field("from", \.from, "The value before."),
        Field("to", \.to, "The value after."),
        Field("reason", \.reason, "Why, in one word for programs."),
        Field("message", \.message, "Why, with figures."),
    ]
}

extension EtcdCluster {
    /// The values of the autopilot that are in effect: those whose field in the spec was not edited since.
    public var autopilotSettings: AutopilotSettings {
        guard spec.autopilot != nil, let state = status.autopilot else { return AutopilotSettings() }
        let present = AutopilotSettings(of: spec)
        var settings = state.settings
        if present.quota != state.declared.quota { settings.quota = nil }
        if present.memory != state.declared.memory { settings.memory = nil }
        if present.cpu != state.declared.cpu { settings.cpu = nil }
        return settings
    }

    /// The spec with the values of the autopilot, which the members follow.
    ///
    /// The autopilot never writes the spec. A manifest that is applied again therefore changes nothing.
    public var appliedSpec: EtcdClusterSpec {
        let settings = autopilotSettings
        var applied = spec
        if let quota = settings.quota { applied.storage.quota = quota }
        if let memory = settings.memory { applied.resources?.memory = memory }
        if let cpu = settings.cpu { applied.resources?.cpu = cpu }
        return applied
    }
}
