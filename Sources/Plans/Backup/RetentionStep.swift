package import Model

/// What the storages of a cluster hold.
package struct RetentionListing: Sendable {
    /// The complete backups, newest first.
    package var stored: [StoredBackup] = []
    /// Until when the storage locks the backups that retention would remove, by name.
    package var kept: [String: Timestamp] = [:]
    /// Whether a former storage did not answer, so that its backups are missing here.
    package var isPartial: Bool = false
    /// Whether no backup was verified, because locks or restores kept all others at that time.
    package var isUnproven: Bool = false
    /// When the job that made the listing ended; nil if the listing is used at once.
    package var time: Timestamp?

    /// The backups whose bytes were found to be wrong; they are not among the stored ones.
    private(set) var damaged: [String] = []
    /// The backups whose stored bytes were read within a day.
    package var proven: Set<String> = []

    package init() {}

    /// The backup whose bytes must be verified before others are removed; nil if none can be removed.
    ///
    /// A listing does not show wrong bytes of the right size. It is the newest one that stays and is proven, or else the newest.
    package func survivor(by policy: RetentionPolicy, besides inUse: BackupsInUse, at now: Timestamp) -> String? {
        let plan: RetentionPlan<StoredBackup> = RetentionPlan(of: stored, policy: policy, at: now)
        let removes: Bool = plan.removed.contains { kept[$0.name] ?? now <= now && !inUse.contains(stored: $0.name) }
        return removes ? (plan.kept.first { proven.contains($0.backup.name) } ?? plan.kept.first)?.backup.name : nil
    }

    /// Notes that a backup has wrong bytes, so that it does not count.
    package mutating func reject(_ name: String) {
        stored.removeAll { $0.name == name }
        damaged.append(name)
    }

    /// Whether it has waited so long, as in a paused cluster, that backups which it shows may be lost by now.
    func isOutdated(at now: Timestamp) -> Bool { time.map { now - $0 > .seconds(60) } ?? false }

    /// The backups beyond retention that cannot be removed before all storages answer.
    ///
    /// They are in a silent storage, or are kept because the backups there are missing in the plan.
    func waiting(among backups: [EtcdBackup], besides removed: [StoredBackup]) -> [EtcdBackup] {
        guard isPartial else { return [] }
        let names = Set(removed.map(\.name))
        return backups.filter { !names.contains($0.storedName) }
    }
}

/// What is known when retention is applied.
package struct RetentionFacts: Sendable {
    /// The backups of the incarnation to which new ones go.
    let plan: BackupSchedulePlan
    let retention: BackupRetention
    /// The storage of the policy, with all defaults.
    let place: BackupStorageSpec
    package let prunesLog: Bool
    /// The backups that the maps of their storages show to be unusable, by their names there.
    var unknown: Set<String> = []
    /// The job that lists the storages.
    package var listing: JobState<Never, RetentionListing> = .absent
    /// All clusters, whose restores may read backups; read only if ``RetentionStep/removes(_:now:)``.
    package var clusters: Result<[EtcdCluster], any Error> = .success([])
    package var pruning: JobState<ChangeLogPlan.Progress, Int64> = .absent
}

package enum RetentionAction: Sendable, Equatable {
    /// Deletes the record of a failed attempt, which has no stored files.
    case dropFailure(EtcdBackup)
    /// Lists the backups with these names in a job, in the present storage and in former ones.
    case list(BackupStorageSpec, former: [BackupStorageSpec], names: Set<String>, BackupRetention)
    /// Stores a record with the time before which it is not removed, or with a request to verify it; `news` is for an event.
    case keep(EtcdBackup, news: String?)
    /// Stores a record with the deletion policy Delete, and deletes it.
    case remove(EtcdBackup, news: String)
}

/// Removes scheduled backups beyond retention; backups made on request are kept, and so is the newest good one.
///
/// The record first gets the deletion policy Delete and is then deleted. Its finalizer removes the stored files,
/// however often that is interrupted, so that neither files nor records are left behind. Backups that the storage
/// locks, or that a running restore reads, are removed later.
package enum RetentionStep {
    /// The delay before the controller tries again to remove backups that wait for a storage which does not answer.
    private static let absenceDelay: Duration = .seconds(3600)

    /// Decides what is removed of the backups and of the change log.
    package static func step(
        _ cluster: EtcdCluster, _ facts: RetentionFacts, now: Timestamp
    ) -> Step<EtcdCluster, ScheduleEffect> {
        var step = Step<EtcdCluster, ScheduleEffect>(cluster)
        var actions = facts.plan.everFailed.dropFirst(facts.retention.keepLast).map(RetentionAction.dropFailure)
        do {
            try prune(cluster, facts, &actions, at: now)
        } catch {
            step.warning("PruneFailed", failure(error))
        }
        if !actions.isEmpty { step.effects.append(.retain(actions)) }
        // The log's own retention has chosen a usable backup, whatever is wrong with older ones.
        let start: Int64 = LogRetention.start(in: facts.place, of: cluster) ?? 0
        if facts.prunesLog,
            facts.plan.oldest(in: facts.place).map({ start > $0.heldRevision || !isUnknown($0, facts) }) ?? true
        {
            ChangeLogPlan.prune(&step, facts, at: now)
        } else if case .succeeded(let revision) = facts.pruning {
            step.record.status.backup?.log?.firstRevision = revision
        }
        return step
    }

    /// Whether a listing has ended that shows backups beyond retention.
    package static func removes(_ facts: RetentionFacts, now: Timestamp) -> Bool {
        guard case .succeeded(let listing) = facts.listing else { return false }
        return !removed(from: listing, facts, at: now).isEmpty
    }

    /// The message of the warning that retention has failed.
    package static func failure(_ error: any Error) -> String { "old backups cannot be removed: \(error)" }

    private static func prune(
        _ cluster: EtcdCluster, _ facts: RetentionFacts, _ actions: inout [RetentionAction], at now: Timestamp
    ) throws {
        let scheduled = scheduled(facts)
        // The storage is listed only if the records show that a backup is beyond retention. Backups from the future
        // are kept, and have no time in the plan.
        let surplus = beyondRetention(scheduled, facts, at: now, isUnknown: { isUnknown($0, facts) }).filter {
            $0.status.completionTime != nil && !isKept($0, at: now)
        }
        guard let found = try BackupFailure.result(of: facts.listing)?.get(), !found.isOutdated(at: now) else {
            guard !surplus.isEmpty, !facts.listing.isUnderway else { return }
            return actions.append(listing(facts))
        }
        let records = byName(scheduled)
        let removed = removed(from: found, facts, at: now)
        let suspects: [EtcdBackup] = found.damaged.compactMap { records[$0] }
        for record in suspects.compactMap({ BackupPresence.requestingVerification(of: $0, at: now) }) {
            actions.append(.keep(record, news: nil))
        }
        // Otherwise every pass would list all storages again.
        for var record in found.waiting(among: surplus, besides: removed) {
            record.metadata.annotations[EtcdBackup.keptUntilAnnotation] = (now + absenceDelay).wholeSeconds.description
            actions.append(.keep(record, news: nil))
        }
        let inUse = BackupsInUse(of: cluster, by: try facts.clusters.get())
        for stored in removed {
            guard var record = records[stored.name], !isKept(record, at: now),
                !inUse.contains(stored.name, record: record.metadata.name)
            else { continue }
            if let end = found.kept[stored.name], now < end {
                record.metadata.annotations[EtcdBackup.keptUntilAnnotation] = end.description
                actions.append(.keep(record, news: "\(record.metadata.name) is locked in its storage until \(end)"))
            } else if !found.isUnproven {
                record.spec.deletionPolicy = .delete
                let news =
                    "removed \(record.metadata.name) with revision \(stored.heldRevision), which is beyond retention"
                actions.append(.remove(record, news: news))
            }
        }
    }

    /// The action that lists the scheduled backups in all their storages.
    static func listing(_ facts: RetentionFacts) -> RetentionAction {
        let scheduled = scheduled(facts)
        var former: [BackupStorageSpec] = []
        for place in scheduled.compactMap(\.status.storage) where place != facts.place && !former.contains(place) {
            former.append(place)
        }
        return .list(facts.place, former: former, names: Set(scheduled.map(\.storedName)), facts.retention)
    }

    static func scheduled(_ facts: RetentionFacts) -> [EtcdBackup] {
        facts.plan.good.filter { $0.metadata.labels[EtcdBackup.scheduledLabel] == "true" }
    }

    private static func byName(_ backups: [EtcdBackup]) -> [String: EtcdBackup] {
        Dictionary(backups.map { ($0.storedName, $0) }) { first, _ in first }
    }

    /// The stored backups decide, not the records.
    private static func removed(from listing: RetentionListing, _ facts: RetentionFacts, at now: Timestamp)
        -> [StoredBackup]
    {
        let records = byName(scheduled(facts))
        return beyondRetention(listing.stored.filter { records[$0.name] != nil }, facts, at: now) { stored in
            records[stored.name].map { isUnknown($0, facts) } ?? true
        }
    }

    /// The backups to remove, oldest first; one whose state is unknown takes the place of no other.
    ///
    /// Nothing is removed while the newest one is such a backup, because only its bytes are verified first.
    private static func beyondRetention<Backup: Retainable>(
        _ backups: [Backup], _ facts: RetentionFacts, at now: Timestamp, isUnknown: (Backup) -> Bool
    ) -> [Backup] {
        let all: RetentionPlan<Backup> = RetentionPlan(of: backups, policy: RetentionPolicy(facts.retention), at: now)
        guard backups.contains(where: isUnknown) else { return all.removed }
        guard let newest = all.kept.first?.backup, !isUnknown(newest) else { return [] }
        let known: [Backup] = backups.filter { !isUnknown($0) }
        let kept: [String] = RetentionPlan(of: known, policy: RetentionPolicy(facts.retention), at: now).kept.map(
            \.backup.name)
        return all.removed.filter { !kept.contains($0.name) }
    }

    /// Whether a backup is not known to be restorable, although it is not known to be lost.
    static func isUnknown(_ backup: EtcdBackup, _ facts: RetentionFacts) -> Bool {
        facts.unknown.contains(backup.storedName) || backup.status.conditions[.stored]?.reason == "KeyMissing"
    }

    /// Whether the storage locked a backup when it was last checked.
    private static func isKept(_ backup: EtcdBackup, at now: Timestamp) -> Bool {
        backup.metadata.annotations[EtcdBackup.keptUntilAnnotation].flatMap { Timestamp($0) }.map { now < $0 } ?? false
    }
}
