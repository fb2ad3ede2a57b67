import Model

extension FindingCode {
    /// The newest backup has far fewer keys than an earlier one.
    static let backupShrank: FindingCode = "BackupShrank"
}

/// Compares the newest backup with the largest one of the week before it.
///
/// The number of keys decides, not the size: a defragmentation makes a backup smaller without any loss. The report on a
/// cluster itself lists backups and trial restores that are overdue or failed.
struct BackupCheck: Check {
    let name = "backup"
    let summary = "a newest backup with far fewer keys than one of the week before it"
    let limits = [
        CheckLimit("lostPercent", 50, 1...100, "a warning if more of the keys are missing in the newest backup")
    ]
    let isSteady = true

    /// Small clusters may lose half of their keys every day.
    private static let fewestKeys: Int64 = 1000
    /// How long a loss is reported; further small backups do not end it.
    private static let memory = Duration.seconds(7 * 86_400)

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        guard let backups = evidence.backups, let cluster = evidence.cluster else {
            return .notApplicable("backups are known only for clusters with a record")
        }
        // A cluster that was created again under its old name has other data.
        let own = backups.filter { $0.status.incarnation == cluster.acceptedIncarnation }
        let good = own.filter { $0.status.phase == .succeeded && $0.status.completionTime != nil }
            .sorted { $1.isOlder(than: $0) }
        guard let newest = good.first, let time = newest.status.completionTime else {
            return .notApplicable("no backup existed when this checkup ran")
        }
        let message = "the newest backup is of \(time)"
        let recent = good.dropFirst().filter { time - ($0.status.completionTime ?? time) <= Self.memory }
        guard let largest = recent.max(by: { $0.status.keys ?? 0 < $1.status.keys ?? 0 }),
            let before = largest.status.keys, let after = newest.status.keys, before >= Self.fewestKeys,
            Double(before - after) / Double(before) * 100 > limits["lostPercent"]
        else { return CheckOpinion(message) }
        // Keys that were deleted and written again within this time are ordinary, as with nightly jobs.
        let isLarge = recent.map { Double($0.status.keys ?? 0) > Double(before) * (1 - limits["lostPercent"] / 100) }
        guard !isLarge.drop(while: { !$0 }).drop(while: { $0 }).contains(true) else { return CheckOpinion(message) }
        let old = largest.metadata.name
        return CheckOpinion(
            message,
            [
                Finding(
                    .backupShrank, .warning,
                    "many keys are gone: backup \(newest.metadata.name) has \(after.counted("key")), backup \(old) before it had \(before); if the keys "
                        + "were deleted by mistake, \(old) still has them",
                    remedy: "Run \(cluster.metadata.command("describe eb \(old)")) to see where \(old) is stored, and "
                        + "keep it until the deletion is explained.")
            ])
    }
}
