import Model
import Threads

extension StateReader.Found {
    /// Reads what is known about the users and roles of the state; nil if its backup is later than all notes.
    ///
    /// The last revision that the storage has counts as the latest state, so that all members of a restore get equal data.
    ///
    /// - Throws: `ArchiveError` if the storage does not answer.
    package func rights(asLatest: Bool = false) async throws -> StateRights? {
        let backup: BackupManifest = choice.backup
        let objects: [ObjectKey] = reader.catalog.listing.objects.map(\.key)
        let entries: [RightsArchive.Entry] = RightsArchive.Entry.all(among: objects)
        guard !entries.isEmpty else { return nil }
        let target: PointInTime? = asLatest || namesLastRevision ? .latest : wish.target
        let chosen: RightsChoice = RightsChoice(
            among: entries, of: backup.cluster.incarnation,
            after: BackupChoice.time(in: backup.name) ?? backup.started, for: target)
        var rights: StateRights = StateRights()
        rights.isLatest = target == .latest
        rights.isOfBackup = target == nil
        if case .time(let time) = target { rights.time = time }
        guard let today = chosen.today else { return nil }
        rights.isOfSuccessor = today.incarnation != backup.cluster.incarnation
        for (entry, note) in [(today, \StateRights.today), (chosen.then, \StateRights.then)] {
            guard let entry else { continue }
            do {
                try RightsArchive.requireExpected(entry, among: objects, in: reader.storage, reader.catalog.trust)
                rights[keyPath: note] = try await BlockingTask.run { [reader] in
                    try await RightsArchive.read(entry, in: reader.storage, keys: reader.catalog.trust.keys).note
                }
            } catch let error as ArchiveError where !error.isRetryable {
                rights.failure = "\(error)"
            }
        }
        return rights
    }

    private var namesLastRevision: Bool {
        guard case .revision(let revision) = wish.target else { return false }
        return revision >= reader.catalog.reach(behind: choice.backup)
            && reader.catalog.manifests(of: choice.backup.id.cluster).allSatisfy { $0.content.revision <= revision }
    }
}
