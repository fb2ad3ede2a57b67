import Model

/// Lists what a state leaves out of a storage, although it looks newer than the state's backup.
struct OmissionSearch {
    let search: StateSearch
    /// The backup of the state; nil if there is none, so that all is newer.
    let base: BackupManifest?
    let revision: Int64
    /// What was asked for, or nil for exactly the backup; an object that is later than this does not count.
    let target: PointInTime?

    private var catalog: StateCatalog { search.catalog }

    var all: [Omission] { (target == nil ? [] : backups + directories + changes + incarnations) + setAside }

    /// The unencrypted objects among encrypted ones; they show that someone else writes here, whatever their age.
    private var setAside: [Omission] {
        catalog.listing.proof.unproven.compactMap { object in
            switch object.kind {
            case .backup(let name): Omission(subject: .backup(name), reason: .setAside, detail: object.warning)
            case .segments(let run): Omission(subject: .changes(run), reason: .setAside, detail: object.warning)
            case .marks: nil
            }
        }
    }

    /// Whether the storage gives no later state, so that all which follows is out of reach.
    private var isLast: Bool { target == .latest || revision >= search.reach }

    // MARK: Backups

    private var backups: [Omission] {
        (catalog.listing.manifests + catalog.listing.withdrawn)
            .filter { $0.id.cluster == search.cluster && $0.id != base?.id && looksNewer($0) }
            .sorted { $0.name < $1.name }.compactMap(omission(of:))
    }

    private func looksNewer(_ backup: BackupManifest) -> Bool {
        guard let base else { return true }
        if backup.id == search.named?.id { return true }
        let isLater: Bool = base.isEarlier(than: backup) || backup.finished > base.finished
        switch target {
        case .time(let time): return isLater && backup.finished <= time
        case .revision where !isLast: return isLater && backup.content.revision <= revision
        default: return isLater
        }
    }

    private func omission(of backup: BackupManifest) -> Omission? {
        func omission(_ reason: Omission.Reason, _ detail: String = "") -> Omission {
            Omission(subject: .backup(backup.name), reason: reason, detail: detail)
        }
        let own: Int64 = backup.content.revision
        if backup.isWithdrawn {
            let isRecordedAgain: Bool = own <= revision && search.log.withdrawn.holder(of: own) != nil
            return isRecordedAgain ? nil : omission(.withdrawn, "revision \(own)")
        }
        if catalog.isForeign(backup) { return omission(.foreignOwner) }
        if let error = search.error(of: backup) { return omission(.unusableData, error.detail) }
        if backup.replaced != base?.replaced, own > revision { return omission(.replacedHistory, "revision \(own)") }
        // The state is the same from any backup of one history, so one that a user has named hides nothing.
        guard base?.id != search.named?.id else { return nil }
        if let key = search.missingKey(of: backup) { return omission(.missingKey, "\"\(key)\"") }
        if search.recorded.suspects.contains(backup.name) {
            return omission(.unusableData, "it has failed its last check")
        }
        return backup.doubt.isEmpty ? nil : omission(.inDoubt, backup.doubt)
    }

    /// The backups whose revisions are unknown.
    private var directories: [Omission] {
        catalog.directories.filter { $0.id.cluster == search.cluster && looksNewer($0) }.compactMap { directory in
            let subject: Omission.Subject = .backup(directory.id.name)
            guard directory.hasManifest else { return Omission(subject: subject, reason: .noManifest) }
            return search.unread.first { $0.id == directory.id }.map {
                Omission(subject: subject, reason: .unreadableManifest, detail: $0.error.detail)
            }
        }
    }

    private func looksNewer(_ directory: BackupDirectory) -> Bool {
        guard let base else { return true }
        guard directory.mayFollow(base) else { return false }
        switch target {
        case .time(let time): return directory.created <= time
        case .revision where !isLast:
            let next: BackupManifest? = search.manifests.first { $0.content.revision > revision }
            return revision > base.content.revision && !(next.map(directory.mayFollow) ?? false)
        default: return true
        }
    }

    // MARK: Changes

    private var changes: [Omission] {
        let start: Int64 = base?.content.revision ?? 0
        let damaged: [Omission] = search.damaged.filter { $0.name.through > start && $0.name.after < revision }.map {
            Omission(subject: .changes($0.name.revisions), reason: .damagedSegment, detail: $0.error.detail)
        }
        guard isLast else { return damaged }
        let former: Int64 = search.manifests.compactMap { $0.replaced?.log }.max() ?? 0
        let names: [LogSegmentName] = (search.segments.names + search.damaged.map(\.name)).filter {
            $0.through > revision
        }
        return damaged + runs(of: search.log.countingMarks, .withdrawn)
            + runs(of: names.filter { $0.through <= former }, .replacedHistory)
            + runs(of: names.filter { $0.through > former }, .afterGap)
    }

    /// The changes after the state in some segments, joined where they follow each other.
    private func runs(of names: [LogSegmentName], _ reason: Omission.Reason) -> [Omission] {
        let later: [StorageContents.Segment] = names.filter { $0.through > revision }.map {
            StorageContents.Segment(after: max($0.after, revision), through: $0.through)
        }
        return StorageContents.Segment.runs(of: later).map { Omission(subject: .changes($0), reason: reason) }
    }

    // MARK: Incarnations

    private var incarnations: [Omission] {
        // A revision has a meaning only in its own incarnation.
        if case .revision = target { return [] }
        guard let own = catalog.directories.first(where: { $0.id == base?.id }) else { return [] }
        let others: [BackupDirectory] = catalog.directories.filter { $0.id.cluster != search.cluster }
        let newer: Set<String> = Set(
            others.filter { own.isEarlier(than: $0) && looksNewer($0) }.map(\.id.cluster.incarnation))
        let logs: [String] = catalog.listing.logs.filter { cluster, log in
            cluster != search.cluster && !log.segments.isEmpty && !others.contains { $0.id.cluster == cluster }
        }.keys.map(\.incarnation)
        return newer.sorted().map { name in
            let isAbandoned: Bool = BackupChoice.isAbandoned(name, catalog.abandoned)
            return Omission(subject: .incarnation(name), reason: isAbandoned ? .abandoned : .newerIncarnation)
        } + logs.sorted().map { Omission(subject: .incarnation($0), reason: .onlyLog) }
    }
}
