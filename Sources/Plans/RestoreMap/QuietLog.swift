package import Model

/// The progress of a change log and of its copies, which needs no pass while nothing else happens.
///
/// Readers of the record get the revisions and times that a pass would have written, as with ``QuietHealth``.
package struct QuietLog: Sendable {
    /// How much later than its interval a log may be, so that it cannot be behind before the next pass of a quiet cluster.
    private static let leeway: Duration = .seconds(15)

    private let place: BackupStorageSpec
    private let incarnation: String
    private let progress: ChangeLogPlan.Progress
    /// By the name of the copy.
    package var copies: [String: LogCopyOrder] = [:]

    package init(_ progress: ChangeLogPlan.Progress, in place: BackupStorageSpec, of incarnation: String) {
        (self.progress, self.place, self.incarnation) = (progress, place, incarnation)
    }

    /// Whether the status shows a log that is recorded in time and without a problem, and whose map follows it.
    static func isSteady(_ cluster: EtcdCluster, at now: Timestamp) -> Bool {
        guard let policy = cluster.spec.backup?.log, let log = cluster.status.backup?.log, let time = log.time else {
            return false
        }
        return cluster.status.conditions[.logged]?.status == .true && log.message.isEmpty
            && cluster.restoreMap.map { $0.checks.recordings == $0.checks.checkedRecordings } ?? false
            && now - time <= policy.interval + leeway && !Interludes.limit(cluster.restoreMap, of: cluster)
    }

    /// The cluster with this progress; it is unchanged if only a pass may judge the progress.
    package func shown(in cluster: EtcdCluster, at now: Timestamp) -> EtcdCluster {
        let time: Timestamp = progress.time.wholeSeconds
        guard let policy = cluster.spec.backup?.log, var backup = cluster.status.backup, var log = backup.log,
            cluster.status.conditions[.logged]?.status == .true, log.message.isEmpty, progress.problem == nil,
            log.incarnation == incarnation, log.storage?.isSamePlace(as: place) ?? false,
            log.revision ?? .max <= progress.revision, let former = log.time, former <= time
        else { return cluster }
        (log.revision, log.time) = (progress.revision, time)
        let condition: Condition = ChangeLogPlan.condition(log, policy, at: now)
        guard condition.status == .true else { return cluster }
        var shown: EtcdCluster = cluster
        backup.log = log
        shown.status.backup = backup
        if let index = backup.maps.firstIndex(where: { $0.role == .first }) {
            let map: RestoreMapStatus = backup.maps[index]
            guard let followed = MapPlan.following(progress, map, of: shown, at: now) else { return cluster }
            backup.maps[index] = followed
            if backup.recoverableTo == map.spans.last?.to { backup.recoverableTo = followed.spans.last?.to }
            if Interludes.limit(followed, of: cluster) { backup.recoverableTo = time }
        }
        for index in backup.copies.indices where backup.copies[index].incarnation == incarnation {
            follow(&backup.copies[index], newest: cluster.status.backup?.lastBackup, at: now)
        }
        shown.status.backup = backup
        shown.status.conditions.set(condition, at: now, generation: cluster.metadata.generation)
        return shown
    }

    private func follow(_ copy: inout BackupCopyStatus, newest: String?, at now: Timestamp) {
        if let copied = copies[copy.name], copy.continues(with: copied) { copy.take(copied, at: now) }
        copy.noteRecoverable(to: progress.time.wholeSeconds, with: progress.revision, at: now)
        // Only a pass knows since when a backup waits.
        guard copy.lastBackup == newest else { return }
        copy.noteWaiting(since: progress.revision > copy.revision ?? 0 ? copy.recoverableTo : nil, at: now)
    }
}
