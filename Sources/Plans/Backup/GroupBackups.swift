import Model

/// Keeps one backup of each group of members that differ without a majority, because any of them may be right.
///
/// These backups are not scheduled ones, so retention does not remove them.
enum GroupBackups {
    /// The wait after a backup of a group has failed.
    private static let retry: Duration = .seconds(600)

    /// The backups that are still missing.
    static func due(
        of cluster: EtcdCluster, by verdict: MemberVerdict, besides backups: [EtcdBackup], at now: Timestamp
    ) -> [EtcdBackup] {
        guard verdict.isSplit, cluster.spec.backup?.suspend == false,
            !cluster.spec.paused
        else { return [] }
        let serving: [String] = cluster.status.members.filter { $0.isVoter && $0.phase == .running }.map(\.id)
        return Set(verdict.disputed.compactMap(\.group)).sorted().compactMap { number in
            let group: [MemberEvidence] = verdict.disputed.filter { $0.group == number }
            let isKept: Bool = backups.contains { backup in
                guard
                    let member = group.first(where: {
                        $0.id == backup.metadata.annotations[EtcdBackup.memberAnnotation]
                    }),
                    let created = backup.metadata.creationTimestamp
                else { return false }
                return created >= member.agreement?.time ?? created
                    && (backup.status.phase != .failed || now - created < retry)
            }
            guard !isKept, let member = group.first(where: { serving.contains($0.id) }) else { return nil }
            var backup: EtcdBackup = ScheduleStep.backup(of: cluster, BackupPolicy(), at: now)
            backup.metadata.name += "-group-\(number)"
            (backup.metadata.labels[EtcdBackup.scheduledLabel], backup.spec.storage) = (nil, nil)
            backup.metadata.annotations[EtcdBackup.memberAnnotation] = member.id
            return backup
        }
    }
}
