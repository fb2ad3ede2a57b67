package import Model

/// What the records know about one incarnation in one storage, and a listing does not show.
package struct RecordedHistory: Sendable {
    /// The progress of the recorder, which shows up to when no change followed the end of the log.
    package var progress: ChangeLogRecorder.Progress?
    /// The same at the last check of a copy, which may not have the latest changes yet.
    var checked: ChangeLogRecorder.Progress?
    /// The highest revision that was stored here.
    package var storedRevision: Int64 = 0
    /// The same for all storages; a latest state below it gets a note.
    package var overallRevision: Int64 = 0
    /// The backups whose bytes were wrong or out of reach at their last check, by their names in the storage.
    var suspects: Set<String> = []
    /// The changes that a check has found to be unusable; an unreadable segment may be delivered at the next attempt.
    var lostChanges: [RestoreGap] = []
    /// The changes whose times a check has found to be unknown.
    var untimed: [RestoreGap] = []
    /// The periods whose changes the log has with later times.
    var interludes: [Interlude] = []

    /// The knowledge of a reader without records.
    package init() {}

    /// Reads the records; a copy may lack the last changes without a fault.
    package init(
        of cluster: EtcdCluster, _ incarnation: String, in storage: BackupStorageSpec, isCopy: Bool,
        among backups: [EtcdBackup]
    ) {
        if let log = cluster.status.backup?.log, log.incarnation == incarnation, let revision = log.revision,
            let time = log.time
        {
            progress = ChangeLogRecorder.Progress(revision: revision, time: time)
        }
        if isCopy, let span = cluster.restoreMap(of: storage, incarnation: incarnation)?.spans.last, span.hasTimes {
            checked = ChangeLogRecorder.Progress(revision: span.lastRevision, time: span.to)
        }
        storedRevision = isCopy ? 0 : cluster.storedRevision(in: storage, of: incarnation, among: backups)
        overallRevision = cluster.storedRevision(in: nil, of: incarnation, among: backups)
        let faults: [RestoreGap] = cluster.restoreMap(of: storage, incarnation: incarnation)?.faults ?? []
        let damaged: [EtcdBackup] = backups.filter {
            $0.status.conditions[.stored]?.reason == "Damaged" && $0.status.storage?.isSamePlace(as: storage) ?? false
        }
        suspects = Set(
            faults.filter { [.damaged, .archived].contains($0.cause) }.map(\.backup)
                + damaged.compactMap { $0.status.location.split(separator: "/").last.map(String.init) })
        lostChanges = faults.filter { $0.backup.isEmpty && [.damaged, .archived, .keyMissing].contains($0.cause) }
        interludes = cluster.status.interludes
        untimed = faults.filter { $0.cause == .timesUnknown }
    }
}

extension EtcdCluster {
    /// The highest revision that the records show to have been in a storage; 0 if they show none.
    ///
    /// Without a `storage`, all storages count.
    fileprivate func storedRevision(in storage: BackupStorageSpec?, of incarnation: String, among backups: [EtcdBackup])
        -> Int64
    {
        func counts(_ other: BackupStorageSpec?) -> Bool { other.map { $0.isSamePlace(as: storage ?? $0) } ?? false }
        var revisions: [Int64] = backups.filter {
            $0.metadata.deletionTimestamp == nil && $0.status.incarnation == incarnation
                && counts($0.status.storage) && !$0.isWithdrawn
        }.map(\.heldRevision)
        if let log = status.backup?.log, log.incarnation == incarnation, counts(log.storage) {
            revisions.append(log.revision ?? 0)
        }
        return revisions.max() ?? 0
    }
}
