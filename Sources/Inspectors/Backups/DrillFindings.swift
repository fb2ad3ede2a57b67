package import Model

/// Judges the trial restores of a cluster's backups.
package struct DrillFindings {
    /// Whether there was a trial restore, or one is scheduled.
    package let hasDrills: Bool
    /// The last trial restore that passed or failed, or else the last one; and the time since its end.
    package let result: DrillResult?
    package let age: Duration?
    package private(set) var verdict: DrillVerdict?
    package private(set) var message: String
    package private(set) var isStale: Bool = false
    private(set) var finding: Finding?

    init(_ cluster: EtcdCluster, at now: Timestamp) {
        let status = cluster.status.drill ?? ClusterDrillStatus()
        hasDrills = cluster.spec.backup?.drill != nil || !status.history.isEmpty || status.running != nil
        result = status.proof ?? status.history.first
        age = result.flatMap(\.completionTime).map { .seconds(max(.zero, now - $0).components.seconds) }
        verdict = result?.verdict
        message = result?.message ?? ""
        guard hasDrills else { return }
        let drill: ShellCommand = cluster.metadata.command("backup drill \(cluster.metadata.name)")
        let backup: ShellCommand = cluster.metadata.command("backup \(cluster.metadata.name)")
        // A failure stays until another trial restore passes; one without a result does not clear it.
        if let proof = status.proof, proof.verdict == .failed {
            finding = Finding(
                .drillFailed, .critical, "a trial restore failed, so this backup cannot be relied on: \(proof.message)",
                remedy: "Fix the reported error. Then make a new backup with \(backup) and test it with \(drill).",
                since: proof.completionTime)
        } else if let last = status.history.first, last.verdict == .unknown {
            (verdict, message) = (.unknown, last.message)
            finding = Finding(
                .drillNotMade, .warning,
                "the last trial restore gave no result, so it is unknown whether backups can be restored: "
                    + last.message, remedy: "Fix the reported error, then run \(drill).")
        } else if let outdated = status.outdatedSuccess {
            (verdict, message, isStale) = (.unknown, outdated, true)
            // A scheduled one follows the next backup.
            finding = Finding(
                .drillOverdue, cluster.spec.backup?.drill?.suspend == false ? .info : .warning, outdated,
                remedy: "To test the present data now, run \(backup), then \(drill).")
        } else if let stale = status.staleTime, now > stale {
            (verdict, isStale) = (.unknown, true)
            finding = Finding(
                .drillOverdue, .warning,
                "the last successful trial restore is too old to rely on: it ended \(age?.ageText ?? "long") ago",
                remedy: "Run \(drill) to make a trial restore now. If it fails, the command shows the error.")
        }
    }
}
