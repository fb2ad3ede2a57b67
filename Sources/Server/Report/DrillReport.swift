import Inspectors
public import Model

/// The trial restores of a cluster's backups in the report.
public struct DrillReport: Structure {
    public var isScheduled = false
    /// The verdict of the last trial restore that passed or failed; nil if there was no trial restore.
    ///
    /// It is `Unknown` if the last trial restore gave no result, or if the last success is too long ago. A failure
    /// stays until another trial restore passes.
    public var verdict: DrillVerdict?
    public var message = ""
    public var backup = ""
    public var time: Timestamp?
    public var age: Duration?
    public var recoveryTime: Duration?
    public var isStale = false
    public var running = ""
    public var nextTime: Timestamp?

    public init() {}

    /// Nil if there was no trial restore and none is scheduled.
    init?(of cluster: EtcdCluster, _ judge: DrillFindings) {
        let status: ClusterDrillStatus = cluster.status.drill ?? ClusterDrillStatus()
        guard judge.hasDrills else { return nil }
        (verdict, message, isStale) = (judge.verdict, judge.message, judge.isStale)
        isScheduled = cluster.spec.backup?.drill?.suspend == false
        nextTime = isScheduled ? status.nextTime : nil
        running = status.running.map { $0.step == .cleaning ? "" : $0.backup } ?? ""
        backup = judge.result?.backup ?? ""
        time = judge.result?.completionTime
        age = judge.age
        recoveryTime = status.proof?.verdict == .failed ? nil : status.lastSuccess?.recoveryTime
    }

    public static let fields: [Field<DrillReport>] = [
        Field("scheduled", \.isScheduled, "Whether scheduled trial restores are enabled."),
        Field("verdict", \.verdict, "The verdict: Passed, Failed or Unknown; missing if there was no trial restore."),
        Field("message", \.message, "The reason for the verdict, with figures."),
        Field("backup", \.backup, "The backup of the last trial restore that passed or failed."),
        Field("time", \.time, "When that trial restore ended."),
        Field("age", \.age, "The time since that trial restore ended."),
        Field("recoveryTime", \.recoveryTime, "How long the last successful trial restore took."),
        Field("stale", \.isStale, "Whether the last successful trial restore is too old to rely on."),
        Field("running", \.running, "The backup that a running trial restore uses."),
        Field("nextTime", \.nextTime, "When the next trial restore is due."),
    ]
}
