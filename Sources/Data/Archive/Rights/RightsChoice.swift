import Model
import Threads

/// Chooses the notes for a state by their names.
struct RightsChoice {
    /// The last note before an earlier state; nil if the backup is later, and for the latest state.
    private(set) var then: RightsArchive.Entry?
    /// The newest note; for an earlier state, that of any incarnation.
    private(set) var today: RightsArchive.Entry?

    /// - Parameters:
    ///   - all: The notes of all incarnations, oldest first.
    ///   - incarnation: The incarnation of the state.
    ///   - begun: The time before which its backup has all changes.
    ///   - target: The point of the state; nil for exactly the backup.
    init(among all: [RightsArchive.Entry], of incarnation: String, after begun: Timestamp, for target: PointInTime?) {
        let later: [RightsArchive.Entry] = all.filter { $0.time >= begun }
        let own: [RightsArchive.Entry] = later.filter { $0.incarnation == incarnation }
        today = target == .latest ? own.last : later.last
        switch target {
        case .time(let time): then = own.last { $0.time <= time }
        case .revision(let revision): then = own.last { $0.revision <= revision }
        case .latest, nil: break
        }
    }
}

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
