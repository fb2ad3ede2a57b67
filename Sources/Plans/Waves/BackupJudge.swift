import Model

/// Judges whether the scheduled backups of a changed cluster still work.
///
/// A soak is usually shorter than the interval of backups. After a change of what a backup depends on, the next one is
/// therefore made at once.
struct BackupJudge {
    static let fails: String = "BackupFails"
    /// The fields of a cluster's spec that say where a backup goes, and how the controller gets it.
    private static let fields: [String] = ["backup", "auth", "tls"]

    private let cluster: EtcdCluster
    /// The scheduled backups since the change, the newest first.
    private let later: [EtcdBackup]
    private let start: Timestamp
    private let needsProof: Bool

    /// Creates the judge; nil if the cluster has no schedule, or if its failures are known or ignored.
    init?(_ subject: WaveSubject, _ entry: WaveCluster, change: FleetChange, rules: WaveStopRules) {
        let accepted = entry.findings + rules.ignoredFindings
        guard let start = entry.changedTime, subject.cluster.spec.backup?.suspend == false,
            !accepted.contains(.backupFailing), !accepted.contains(.backupOverdue)
        else { return nil }
        func time(_ backup: EtcdBackup) -> Timestamp { backup.metadata.creationTimestamp ?? start }
        (cluster, self.start) = (subject.cluster, start)
        later = subject.backups.filter { time($0) >= start }.sorted { time($0) > time($1) }
        needsProof = Self.fields.contains { change.patch?.members?.keys.contains($0) ?? false }
    }

    /// Creates the backup that must succeed; its name follows from the time of the change, so it is made once.
    var effects: [WaveEffect] {
        guard needsProof, later.isEmpty, let policy = cluster.spec.backup else { return [] }
        return [.backUp(ScheduleStep.backup(of: cluster, policy, at: start))]
    }

    var opinion: WaveJudge.Opinion {
        if let newest = later.first {
            let (name, status) = (newest.metadata.name, newest.status)
            let isBlocked = status.phase == .pending && status.conditions[.ready]?.status == .unknown
            if status.phase == .failed || isBlocked {
                return .worse(WaveReason(Self.fails, "backup \(name): \(status.message)"), isCertain: false)
            }
            if status.phase == .pending && status.attempts > 0 || status.phase == .running && status.attempts > 1 {
                return .unknown(WaveReason("NoEvidence", "backup \(name) is retried: \(status.message)"))
            }
        }
        guard needsProof, !later.contains(where: { $0.status.phase == .succeeded }) else { return .well }
        return .unknown(WaveReason("NoEvidence", "no backup has succeeded since the change"))
    }
}
