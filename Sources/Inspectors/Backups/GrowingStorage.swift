import Model

extension FindingCode {
    /// An old backup keeps all later changes in the change log, because `spec.backup.log.retention` is not set.
    static let logKeptByBackup: FindingCode = "LogKeptByBackup"
    /// A bucket keeps deleted backups and segments as versions, and no lifecycle rule removes them.
    static let versionsPileUp: FindingCode = "VersionsPileUp"
}

/// Reports what a storage keeps although retention has passed it.
struct GrowingStorage {
    let cluster: EtcdCluster
    let backups: [EtcdBackup]
    let now: Timestamp

    var findings: [Finding] { [keptLog].compactMap(\.self) + (cluster.status.backup?.maps ?? []).compactMap(pile) }

    private var keptLog: Finding? {
        guard let policy = cluster.spec.backup, let log = policy.log, log.retention == nil, let map = cluster.restoreMap
        else { return nil }
        let good: [EtcdBackup] = backups.filter {
            $0.status.phase == .succeeded && !$0.isWithdrawn && $0.status.incarnation == map.incarnation
                && $0.status.storage?.isSamePlace(as: map.storage) ?? false
        }
        guard let oldest = good.min(by: { $0.isOlder(than: $1) }) else { return nil }
        func isScheduled(_ backup: EtcdBackup) -> Bool { backup.metadata.labels[EtcdBackup.scheduledLabel] == "true" }
        let (age, usual): (Duration, Duration) = (
            now - oldest.finishTime, ChangeLogPolicy.usualRetention(under: policy, at: now)
        )
        let isKeptLonger: Bool = !isScheduled(oldest) || age > usual + .seconds(86_400)
        guard isKeptLonger,
            good.count(where: { isScheduled($0) && $0.heldRevision > oldest.heldRevision }) >= policy.retention.keepLast
        else { return nil }
        return Finding(
            .logKeptByBackup, .info,
            "the backup \(oldest.metadata.name) keeps all changes of the last \(age.ageText) in the change log, also deleted values, because spec.backup.log.retention is not set",
            remedy:
                "To keep the backups but not the older changes, run \(cluster.metadata.command("edit ec \(cluster.metadata.name)")) and set "
                + "spec.backup.log.retention, for example to \(usual.goText). Earlier times between backups can then no longer be restored."
        )
    }

    private func pile(in map: RestoreMapStatus) -> Finding? {
        // After a loss, the versions may be all that is left.
        guard let since = map.checks.pileTime, map.failures == 0, !map.faults.contains(where: \.cause.isLoss),
            !backups.contains(where: { $0.status.conditions[.stored]?.reason == EtcdBackup.hiddenReason })
        else { return nil }
        return Finding(
            .versionsPileUp, .warning,
            "\(map.storage.location) keeps deleted backups and changes as versions, and no lifecycle rule removes them; they cost money and slow down listings",
            remedy:
                "Add a lifecycle rule for this prefix with NoncurrentVersionExpiration, for example after 14 days, and ExpiredObjectDeleteMarker. "
                + "It must not expire current objects. If there is such a rule, give the user s3:GetLifecycleConfiguration.",
            since: since)
    }
}
