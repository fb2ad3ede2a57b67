/// What a notifier has delivered and what waits.
public struct EtcdNotifierStatus: Structure {
    public var open: Int64 = 0
    /// The number of problems whose beginning or end is not delivered yet.
    public var waiting: Int64 = 0
    public var silenced: Int64 = 0
    public var deliveredTime: Timestamp?
    public var deliveredMessage = ""
    public var failures: Int64 = 0
    public var retryTime: Timestamp?
    public var alerts: [NotifierAlert] = []
    public var test: NotifierTest?
    public var observedGeneration: Int64?
    public var conditions: [Condition] = []

    public init() {}

    public static let fields: [Field<EtcdNotifierStatus>] = [
        Field("open", \.open, "The number of open problems that concern the receiver."),
        Field("waiting", \.waiting, "The number of problems whose beginning or end is not delivered yet."),
        Field("silenced", \.silenced, "The number of open problems that are silenced."),
        Field("deliveredTime", \.deliveredTime, "When the last message was delivered."),
        Field("deliveredMessage", \.deliveredMessage, "The subject of the last delivered message."),
        Field("failures", \.failures, "How many attempts failed since the last delivered message."),
        Field("retryTime", \.retryTime, "When the next attempt is due after a failure."),
        Field("alerts", \.alerts, "The problems that the receiver knows or is to get."),
        Field("test", \.test, "The last test message."),
        Field("observedGeneration", \.observedGeneration, "The generation of the spec that was last applied."),
        Field("conditions", \.conditions, "The conditions of the notifier.", .keyed(by: "type")),
    ]
}

/// A problem that a receiver knows or is to get.
public struct NotifierAlert: Structure {
    /// The namespace of the cluster; empty for the controller and its machines.
    public var namespace = ""
    /// The name of the cluster; empty for the controller and its machines.
    public var cluster = ""
    /// The code of the finding.
    public var code: FindingCode = ""
    /// The machine or migration that has the problem; empty if the cluster or the controller has it.
    public var object = ""
    /// The EtcdInspection that reports the problem; empty if the report itself does.
    public var inspection: String = ""
    /// The check of the checkup that reports the problem; empty for other inspections.
    public var check: String = ""
    public var summary: String = ""
    public var severity = Severity.info
    public var formerSeverity: Severity?
    public var since: Timestamp?
    /// When the problem was first seen, which can be later; nil once the receiver knows it.
    public var seenTime: Timestamp?
    /// When the receiver last got it; nil if its message waits.
    public var deliveredTime: Timestamp?
    /// When the problem ended; its message waits.
    public var endTime: Timestamp?
    /// Why the problem is no longer followed although no repair was seen; empty if it is open or resolved.
    public var closure: String = ""
    /// When the first replicas of an Alertmanager got the end, which others lack; nil if none got it.
    public var endDeliveredTime: Timestamp?

    public init() {}

    public static let fields: [Field<NotifierAlert>] = [
        Field("namespace", \.namespace, "The namespace of the cluster; missing for the controller and its machines."),
        Field("cluster", \.cluster, "The name of the cluster; missing for the controller and its machines."),
        Field("code", \.code, "The code of the finding."),
        Field(
            "object", \.object,
            "The machine or migration that has the problem; missing if the cluster or the controller has it."),
        Field("inspection", \.inspection, "The EtcdInspection that reports the problem."),
        Field("check", \.check, "The check of the checkup that reports the problem."),
        Field("summary", \.summary, "What was wrong when the problem began; missing if very many are open."),
        Field("severity", \.severity, "The severity that the receiver knows or is to get."),
        Field(
            "formerSeverity", \.formerSeverity,
            "The severity that the receiver, or a replica of it, still has to replace by the present one."),
        Field("since", \.since, "When the problem began."),
        Field(
            "seenTime", \.seenTime,
            "When the problem was first seen, which can be later; missing once the receiver knows it."),
        Field("deliveredTime", \.deliveredTime, "When the receiver last got it; missing if its message waits."),
        Field("endTime", \.endTime, "When the problem ended; this message waits."),
        Field("closure", \.closure, "Why the problem is no longer followed although no repair was seen."),
        Field(
            "endDeliveredTime", \.endDeliveredTime,
            "When the first replicas of an Alertmanager got the end, which others lack."),
    ]
}

/// The result of a test message.
public struct NotifierTest: Structure {
    public var id = ""
    public var completionTime: Timestamp?
    public var isDelivered = false
    public var message = ""

    public init() {}

    public static let fields: [Field<NotifierTest>] = [
        Field("id", \.id, "The ID of the request."),
        Field("completionTime", \.completionTime, "When the attempt ended."),
        Field("delivered", \.isDelivered, "Whether the receiver accepted the message."),
        Field("message", \.message, "The answer of the receiver, or the error."),
    ]
}
