import Model

/// Reports what the maps of a cluster's storages show to be lost or unknown.
struct RestoreFindings {
    /// The age of the last check after which the content of a storage is unknown.
    private static let maximumAge: Duration = .seconds(3600)
    /// How long a gap in the past is a warning; it stays until retention removes the backups before it.
    private static let newsTime: Duration = .seconds(86_400)

    let cluster: EtcdCluster
    let backups: [EtcdBackup]
    let now: Timestamp

    private var name: String { cluster.metadata.name }

    var all: [Finding] {
        [unchecked].compactMap(\.self) + uncheckedCopies + gaps + [shortLock].compactMap(\.self)
            + GrowingStorage(cluster: cluster, backups: backups, now: now).findings
    }

    /// The copies whose check has failed, unless BackupCopyBehind has the error.
    private var uncheckedCopies: [Finding] {
        cluster.backupCopies.filter { $0.message.isEmpty && $0.logMessage.isEmpty }.compactMap { copy in
            cluster.status.backup?.maps.first { $0.role == .copy && $0.copy == copy.name && $0.failures > 0 }.map {
                Self.unchecked($0, "the copy \(copy.name)", "the last check failed: \($0.message)")
            }
        }
    }

    /// Why it is unknown what the first storage restores; nil if its map can be relied on.
    var unchecked: Finding? {
        guard let map = cluster.restoreMap else { return nil }
        let age: Duration = now - (map.checkedTime ?? now)
        guard map.failures > 0 || age > Self.maximumAge else { return nil }
        let cause: String =
            map.failures > 0 ? "the last check failed: \(map.message)" : "the last check is \(age.ageText) old"
        return Self.unchecked(map, "the storage of the backups", cause)
    }

    private static func unchecked(_ map: RestoreMapStatus, _ place: String, _ cause: String) -> Finding {
        Finding(
            .storageNotChecked, .warning, "it is unknown what \(place) can restore; \(cause)",
            remedy: "Check that \(map.storage.location) answers, and that the controller may list and read it. The "
                + "controller retries within 5 minutes.")
    }

    /// One finding for each storage with gaps that were not planned, about the newest one.
    private var gaps: [Finding] { (cluster.status.backup?.maps ?? []).compactMap(gapFinding) }

    private func gapFinding(in map: RestoreMapStatus) -> Finding? {
        let lost: [RestoreGap] = map.gaps.filter { $0.cause.isHarm || $0.cause == .newerVersion && map.role == .first }
        // An older backup and the log may replace a backup. BackupLost and BackupKeyMissing report the other causes.
        let bridged: RestoreGap? = map.faults.last {
            !$0.backup.isEmpty && [.unreadable, .archived].contains($0.cause)
        }
        guard let gap = lost.last(where: { !isReported($0, in: map) }) ?? bridged else { return nil }
        let place: String =
            switch map.role {
            case .first: ""
            case .copy: " from the copy \(map.copy)"
            case .other: " from \(map.storage.location)"
            }
        let age: Duration = now - (gap.foundTime ?? now)
        // A person can still repair what is only out of reach.
        let isUrgent: Bool = gap == map.openGap || (gap.cause.isLoss ? age < Self.newsTime : gap.cause.isHarm)
        let more: String = lost.count > 1 ? "; it is one of \(lost.count) gaps" : ""
        let what: String = lost.contains(gap) ? Self.extent(of: gap) : "a backup"
        return Finding(
            .restoreGap, isUrgent ? .warning : .info, "\(what) cannot be restored\(place): \(gap.message)\(more)",
            remedy: remedy(for: gap), since: gap.foundTime)
    }

    /// Whether another finding is about the backup that causes a gap.
    private func isReported(_ gap: RestoreGap, in map: RestoreMapStatus) -> Bool {
        if map.role == .copy { return !gap.backup.isEmpty && gap.cause.isLoss }
        guard let backup = backups.first(where: { $0.status.location.hasSuffix("/\(gap.backup)") }), !gap.backup.isEmpty
        else { return false }
        let reason: String? = backup.status.conditions[.stored]?.reason
        return backup.status.phase == .lost || reason == "KeyMissing"
    }

    private static func extent(of gap: RestoreGap) -> String {
        guard let from = gap.from else { return gap.to.map { "the times before \($0)" } ?? "the cluster" }
        return gap.to.map { "the times between \(from) and \($0)" } ?? "the changes after \(from)"
    }

    private func remedy(for gap: RestoreGap) -> Remedy {
        let report: ShellCommand = cluster.metadata.command("report \(name)")
        return switch gap.cause {
        case .archived: "Retrieve the objects from the archive class, and change the lifecycle rule of the bucket."
        case .unreadable: "Give the controller the right to read these objects, also that to the key of the bucket."
        case .keyMissing: "Add the missing key to the Secret of spec.backup.encryption, from your copy of the keys."
        case .newerVersion where gap.missingVersion == nil:
            "To restore these times into a new cluster, name the version of the backup in --etcd-version. That version must be installed."
        case .newerVersion:
            "Install that version of etcd again, for example in the controller's --etcd-dir. The controller notices it within 5 minutes."
        case .missing, .damaged, .notRecorded, .withdrawn, .timesUnknown:
            "Find what deletes or changes objects in the storage, and put them back if you can. \(report) shows what can still be restored."
        }
    }

    /// Reports the first storage or copy whose locks end before its retention does.
    private var shortLock: Finding? {
        guard let policy = cluster.spec.backup else { return nil }
        let newest: EtcdBackup? = backups.filter {
            $0.status.phase == .succeeded && $0.status.storage?.isSamePlace(as: policy.storage) ?? false
        }.max { $0.isOlder(than: $1) }
        // The default retention of a bucket shows only in its objects.
        func lock(_ storage: BackupStorageSpec, _ made: Timestamp?, _ end: Timestamp?) -> Duration? {
            storage.s3?.lock?.duration ?? made.flatMap { made in end.map { $0 - made + .seconds(60) } }
        }
        let first: (String, Duration?, BackupRetention) = (
            "the storage", lock(policy.storage, newest?.status.startTime, newest?.status.lockedUntil), policy.retention
        )
        let copies: [(String, Duration?, BackupRetention)] = policy.copies.map { copy in
            let status: BackupCopyStatus? = cluster.backupCopies.first { $0.name == copy.name }
            return (
                "the copy \(copy.name)", lock(copy.storage, status?.lastBackupTime, status?.lockedUntil),
                copy.retention ?? policy.retention
            )
        }
        for (place, duration, retention) in [first] + copies {
            let kept: Duration = retention.longestStay(under: policy, at: now)
            guard let duration, duration < kept else { continue }
            return Finding(
                .backupLockEndsEarly, .info,
                "\(place) locks each backup for \(duration.ageText), but retention keeps some for \(kept.ageText); after "
                    + "its lock has ended, every user who may write there can delete a backup",
                remedy: "To protect all backups, run \(cluster.metadata.command("edit ec \(name)")) and set "
                    + "s3.lock.duration to \(kept.goText), or keep fewer backups.")
        }
        return nil
    }
}
