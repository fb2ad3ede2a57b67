/// The change of all members to other settings: another etcd version, other flags, another quota or certificates.
public struct ClusterRolloutStatus: Structure {
    public var from = ""
    public var to = ""
    /// The etcd version that the members get now: the next one on the way.
    public var next = ""
    public var generation: Int64?
    /// The backup that was made and verified before the first member got another version.
    public var backup = ""
    public var startTime: Timestamp?
    public var memberTime: Timestamp?
    /// The time of a linearizable read before the change, in microseconds.
    public var readMicroseconds: Int64?
    /// Why the change was stopped, in one word; empty while it continues.
    public var stopReason = ""
    /// The certificate authorities with which a member did not serve; empty if that did not happen.
    public var failedTrust = ""
    public var message = ""
    public var completionTime: Timestamp?

    public init() {}

    public static let fields: [Field<ClusterRolloutStatus>] = [
        Field("from", \.from, "The etcd version before the change."),
        Field("to", \.to, "The etcd version that the spec asks for."),
        Field("next", \.next, "The etcd version that the members get now."),
        Field("generation", \.generation, "The generation of the spec that asked for the change."),
        Field("backup", \.backup, "The verified backup that was made before the first member got another version."),
        Field("startTime", \.startTime, "When the change began."),
        Field("memberTime", \.memberTime, "When the last member was restarted with new settings."),
        Field(
            "readMicroseconds", \.readMicroseconds,
            "The time of a linearizable read before the change, in microseconds."),
        Field("stopReason", \.stopReason, "Why the change was stopped, in one word; empty while it continues."),
        Field(
            "failedTrust", \.failedTrust, "A digest of the certificate authorities with which a member did not serve."),
        Field("message", \.message, "The progress, or why the change was stopped and what is possible now."),
        Field("completionTime", \.completionTime, "When the change ended."),
    ]
}

extension EtcdCluster {
    /// The annotation that makes the controller try a stopped change of the version or the settings again.
    ///
    /// It can have any value. The controller removes it when the change continues.
    public static let retryKey: String = "lodestone.dev/retry"

    /// The annotation with which `upgrade` and rollouts ask for a lower etcd version, instead of `spec.downgradeFrom`.
    ///
    /// Its value is the generation that the write replaces, so it permits that write alone.
    package static let downgradeKey: String = "lodestone.dev/downgrade"

    /// The value of ``downgradeKey`` for a write that gives this record a version; nil if the version is not lower.
    package func downgradePermit(for version: String?) -> String? {
        guard let wanted = EtcdVersion(version ?? ""), let stored = EtcdVersion(spec.version ?? ""), wanted < stored
        else { return nil }
        return String(metadata.generation ?? 0)
    }
}
