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

extension ReportBuilder {
    /// Reports the trial restores of a cluster's backups; nil if there was none and none is scheduled.
    func drillReport(_ cluster: EtcdCluster) -> (report: DrillReport?, findings: [Finding]) {
        let policy = cluster.spec.backup?.drill
        let status = cluster.status.drill ?? ClusterDrillStatus()
        guard policy != nil || !status.history.isEmpty || status.running != nil else { return (nil, []) }
        let drill = cluster.metadata.command("backup drill \(cluster.metadata.name)")
        var report = DrillReport()
        report.isScheduled = policy.map { !$0.suspend } ?? false
        report.nextTime = report.isScheduled ? status.nextTime : nil
        report.running = status.running.map { $0.step == .cleaning ? "" : $0.backup } ?? ""
        let result = status.proof ?? status.history.first
        report.backup = result?.backup ?? ""
        report.time = result?.completionTime
        report.age = report.time.map { .seconds(max(.zero, now - $0).components.seconds) }
        report.recoveryTime = status.lastSuccess?.recoveryTime
        // A failure stays until another trial restore passes; one without a result does not clear it.
        if let proof = status.proof, proof.verdict == .failed {
            report.verdict = .failed
            report.message = proof.message
            report.recoveryTime = nil
            var finding = Finding(
                .drillFailed, .critical,
                "a trial restore failed, so this backup cannot be relied on: \(proof.message)",
                remedy: "Fix the reported error. Then make a new backup with "
                    + "\(cluster.metadata.command("backup \(cluster.metadata.name)")) and test it with \(drill)."
            )
            finding.since = proof.completionTime
            return (report, [finding])
        }
        if let last = status.history.first, last.verdict == .unknown {
            report.verdict = .unknown
            report.message = last.message
            let finding = Finding(
                .drillNotMade, .warning,
                "the last trial restore gave no result, so it is unknown whether backups can be restored: "
                    + last.message, remedy: "Fix the reported error, then run \(drill).")
            return (report, [finding])
        }
        if let outdated = status.outdatedSuccess {
            (report.verdict, report.message, report.isStale) = (.unknown, outdated, true)
            // A scheduled one follows the next backup.
            let severity: Severity = report.isScheduled ? .info : .warning
            let backup: ShellCommand = cluster.metadata.command("backup \(cluster.metadata.name)")
            let remedy: Remedy = "To test the present data now, run \(backup), then \(drill)."
            return (report, [Finding(.drillOverdue, severity, outdated, remedy: remedy)])
        }
        report.verdict = result?.verdict
        report.message = result?.message ?? ""
        guard let stale = status.staleTime, now > stale else { return (report, []) }
        report.isStale = true
        report.verdict = .unknown
        let finding = Finding(
            .drillOverdue, .warning,
            "the last successful trial restore is too old to rely on: it ended \(report.age?.ageText ?? "long") ago",
            remedy: "Run \(drill) to make a trial restore now. If it fails, the command shows the error.")
        return (report, [finding])
    }
}
