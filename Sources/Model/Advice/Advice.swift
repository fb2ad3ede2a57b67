/// One change that suits a cluster, with its evidence and the way to make it.
public struct Advice: Structure {
    public enum Subject: String, Choice {
        /// The database size at which the cluster rejects writes.
        case quota = "Quota"
        case memory = "Memory"
        case cpu = "CPU"
        /// The number of members.
        case size = "Size"
        /// The settings of etcd.
        case tuning = "Tuning"
        /// A Kubernetes resource that should get a cluster of its own.
        case split = "Split"
    }

    public var subject: Subject = .quota
    public var reason: String = ""
    public var message: String = ""
    public var evidence: String = ""
    /// The JSON merge patch for the record; empty if the change is no change of the record.
    public var patch: String = ""
    /// The command that makes the change, or the steps, as data.
    public var remedySteps: Remedy = Remedy()

    /// The remedy as it is stored and printed.
    public var remedy: String {
        get { remedySteps.description }
        set { remedySteps = Remedy(stored: newValue) }
    }

    public init() {}

    public static let fields: [Field<Advice>] = [
        Field("subject", \.subject, "What the advice is about: Quota, Memory, CPU, Size, Tuning or Split."),
        Field("reason", \.reason, "Why, in one word for programs."),
        Field("message", \.message, "The change."),
        Field("evidence", \.evidence, "The figures from which the advice follows."),
        Field("patch", \.patch, "The JSON merge patch for the record, if the change is one of the record."),
        Field("remedy", \.remedy, "The command that makes the change, or the steps."),
    ]
}
