package import Model

/// What ``RetentionStep`` would remove now under a policy that a user names, and why it keeps the other backups.
package struct RequestedRetention: Sendable {
    /// The backups that stay, newest first, and those that go, oldest first; both by the names of their records.
    package typealias Verdict = (kept: [(name: String, reasons: [String])], removed: [String])

    /// The cluster, with the history that its backups show.
    package let cluster: EtcdCluster
    private let facts: RetentionFacts

    /// Creates the question; without `retention`, the policy of the cluster applies.
    package init(_ retention: BackupRetention?, of cluster: EtcdCluster, _ schedule: ScheduleFacts, at now: Timestamp) {
        var cluster = cluster
        cluster.status.history = schedule.history
        let plan = BackupSchedulePlan(schedule.backups, incarnation: cluster.backupIncarnation, at: now)
        let storage = cluster.spec.backup?.storage ?? plan.good.first?.status.storage ?? BackupStorageSpec()
        self.cluster = cluster
        let maps = (cluster.status.backup?.maps ?? []).filter { $0.role != .copy }
        facts = RetentionFacts(
            plan: plan, retention: retention ?? cluster.spec.backup?.retention ?? BackupRetention(),
            place: storage.resolved(in: schedule.defaultDirectory), prunesLog: false,
            unknown: Set(maps.flatMap { $0.faults.map(\.backup) }))
    }

    /// The listing that the verdict needs; nil if there are no scheduled backups.
    package var listing: RetentionAction? {
        RetentionStep.scheduled(facts).isEmpty ? nil : RetentionStep.listing(facts)
    }

    /// Decides from what the storages hold; `clusters` are all clusters, whose restores may read backups.
    package func verdict(_ listing: RetentionListing, clusters: [EtcdCluster], at now: Timestamp) -> Verdict {
        var facts = facts
        (facts.listing, facts.clusters) = (.succeeded(listing), .success(clusters))
        var removed: [String] = []
        if !cluster.spec.paused {
            for case .retain(let actions) in RetentionStep.step(cluster, facts, now: now).effects {
                for case .remove(let record, _) in actions { removed.append(record.metadata.name) }
            }
        }
        let plan = RetentionPlan(of: listing.stored, policy: RetentionPolicy(facts.retention), at: now)
        let inUse = BackupsInUse(of: cluster, by: clusters)
        func reasons(for record: EtcdBackup) -> [String] {
            let name = record.storedName
            if let kept = plan.kept.first(where: { $0.backup.name == name }) { return kept.reasons.map(\.description) }
            if listing.damaged.contains(name) { return ["damaged, so it does not count"] }
            guard listing.stored.contains(where: { $0.name == name }) else {
                return [listing.isPartial ? "missing, or its storage does not answer" : "missing from its storage"]
            }
            if cluster.spec.paused { return ["the cluster is paused"] }
            if inUse.contains(name, record: record.metadata.name) { return ["a restore reads it"] }
            if RetentionStep.scheduled(facts).contains(where: { RetentionStep.isUnknown($0, facts) }) {
                return ["a newer backup is not known to be restorable"]
            }
            let end = listing.kept[name]?.description ?? record.metadata.annotations[EtcdBackup.keptUntilAnnotation]
            return ["locked or postponed until \(end ?? "later")"]
        }
        let gone = Set(removed)
        let kept = RetentionStep.scheduled(facts).filter { !gone.contains($0.metadata.name) }
        return (kept.map { (name: $0.metadata.name, reasons: reasons(for: $0)) }, removed)
    }

    /// The good backups that are newer than a scheduled one which is deleted with its files, newest first.
    ///
    /// A user who deletes such a backup relies on them. The list is empty for any other backup.
    package static func successors(of backup: EtcdBackup, among all: [EtcdBackup], at now: Timestamp) -> [EtcdBackup] {
        guard backup.metadata.labels[EtcdBackup.scheduledLabel] == "true", backup.spec.deletionPolicy == .delete
        else { return [] }
        let good = BackupSchedulePlan(all, incarnation: backup.status.incarnation, at: now).good
            .filter { $0.spec.clusterRef.name == backup.spec.clusterRef.name }
        return Array(good.prefix(good.firstIndex { $0.metadata.name == backup.metadata.name } ?? 0))
    }
}
