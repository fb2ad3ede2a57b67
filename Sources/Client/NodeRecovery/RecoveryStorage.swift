import Archive
import Crypto
import Diagnosis
import Etcd
import Glibc
import Model
import NodeRepair
import System
import Transport

/// The backups of a cluster as a recovery reads them: in a storage, or through the controller.
final class RecoveryStorage: FoundingStorage {
    /// The newest state.
    private(set) var plan: StatePlan = StatePlan()
    private(set) var sets: [NodeFileSet] = []
    private(set) var notes: [RecoveryNote] = []
    /// The IDs of the clusters that have backups.
    private(set) var history: Set<ClusterID> = []
    /// All that may be members in the newest state, once it is fetched.
    private(set) var members: [EtcdMember] = []

    private var options: StateOptions
    private let feed: (StateOptions, _ isPlanOnly: Bool) -> StatePart.Feed
    /// Nil if the controller reads the storage.
    private let place: (location: BackupLocation, keys: BackupKeyring?)?
    private let session: Session
    private var fetched: (path: String, summary: DatabaseSummary)?
    private var descriptors: [Int32] = []

    init(at text: String, cluster: String?, _ given: StateOptions, _ engine: HTTPEngine, in session: Session)
        async throws
    {
        let location: BackupLocation = try await given.location(text, cluster: cluster, engine, in: session)
        let keys: BackupKeyring? = try given.reading.keys(in: session)
        (options, place, self.session) = (given, (location, keys), session)
        feed = { $0.feed(at: location, keys: keys, isPlanOnly: $1) }
        let backups: [BackupManifest] = try await BackupArchive(storage: location.storage).backupsAlone(
            namespace: location.namespace, cluster: location.cluster
        ).manifests
        options.past.incarnation = given.past.incarnation ?? location.point.incarnation
        if options.past.incarnation == nil {
            options.past.incarnation = BackupChoice.lastIncarnation(
                among: backups, abandoned: try await HistoryChoice.abandoned(at: location, keys: keys))
        }
        history = Set(backups.compactMap { ClusterID(text: $0.cluster.id) })
        try await refresh()
    }

    init(of cluster: String, through connection: Connection, _ given: StateOptions, in session: Session) async throws {
        (options, place, self.session) = (given, nil, session)
        feed = { $0.feed(of: cluster, connection, isPlanOnly: $1) }
        try await refresh()
    }

    deinit { for descriptor in descriptors { close(descriptor) } }

    var stored: NodeFacts.Stored {
        NodeFacts.Stored(cluster: ClusterID(text: plan.backup.cluster.id) ?? 0, revision: plan.revision)
    }

    /// Reads the newest state and the notes again.
    func refresh() async throws {
        var latest: StateOptions = options
        latest.isLatest = true
        var (found, files): (StatePlan, [NodeFileSet]) = (plan, sets)
        let parts: StatePart.Feed = feed(latest, true)
        try await parts { part in
            if case .failure(let error) = part { throw error }
            if case .plan(let plan) = part { found = plan }
            if case .nodeFiles(let sets) = part { files = sets }
        }
        (plan, sets, options.wantsNodeFiles) = (found, files, false)
        history.insert(stored.cluster)
        if let place { notes = try await RecoveryNote.all(at: place.location, keys: place.keys) }
    }

    /// Whether new changes keep arriving.
    func keepsGrowing(_ facts: NodeFacts) async throws -> Bool {
        var readings: [Int64] = [plan.revision]
        while LogGrowth(readings: readings, facts) == .undecided {
            try await Task.sleep(for: LogGrowth.window)
            try await refresh()
            readings.append(plan.revision)
        }
        return LogGrowth(readings: readings, facts) == .continues
    }

    /// The verified database of the newest state, in a file without a name.
    func fetch() async throws -> (path: String, summary: DatabaseSummary) {
        if let fetched, fetched.summary.revision >= plan.revision { return fetched }
        try session.console.note("reading the backup \(plan.backup.name.inert) and its change log")
        var latest: StateOptions = options
        latest.isLatest = true
        let path: String =
            "\(session.path(options.reading.scratch))/lodestone-recover-\(Hex.encode(RandomBytes.make(count: 8))).db"
        let file: StateFile = try await StateFile.write(feed(latest, false), to: path, isSnapshot: false)
        defer { unlink(path) }
        let descriptor: Int32 = try Files<FileError>.open(path, O_RDONLY)
        descriptors.append(descriptor)
        let state: (String, DatabaseSummary) = ("/proc/self/fd/\(descriptor)", file.summary)
        fetched = state
        members = BackupMembers(of: file).candidates
        return state
    }

    /// Writes the database of the newest backup without the change log, so that it has its own raft index.
    func fetchBackup(to path: String) async throws {
        var only: StateOptions = options
        only.past.backup = plan.backup.name
        _ = try await StateFile.write(feed(only, false), to: path, isSnapshot: false)
    }

    /// Notes a new cluster before it starts.
    ///
    /// - Throws: `CommandFailure` if another node has noted one since the plan was made.
    func claim(_ cluster: ClusterID, for member: EtcdMember, at revision: Int64) async throws {
        try await requireNoRival(of: member)
        try await note(cluster, member, at: revision)
        try await requireNoRival(of: member)
    }

    /// Notes the addresses of a member, unless a note has them.
    func note(_ cluster: ClusterID, _ member: EtcdMember, at revision: Int64) async throws {
        guard let place, !notes.contains(where: { $0.clusterID == cluster.text && $0.peerURLs == member.peerURLs })
        else { return }
        var note: RecoveryNote = RecoveryNote()
        (note.clusterID, note.member, note.revision) = (cluster.text, member.name, revision)
        (note.peerURLs, note.clientURLs) = (member.peerURLs, member.clientURLs)
        notes.append(note)
        do {
            try await note.store(at: place.location, keys: place.keys, time: session.now())
        } catch let error as ArchiveError {
            try session.warnOnce(
                "the storage takes no note of this recovery, so further nodes may need --join (\(error))")
        }
    }

    private func requireNoRival(of member: EtcdMember) async throws {
        guard let place,
            let rival = try await RecoveryNote.all(at: place.location, keys: place.keys).first(where: {
                !notes.contains($0)
            })
        else { return }
        throw CommandFailure(
            "\(rival.member.inert) is starting the cluster too; when it has ended, run the command again, so that \(member.name.inert) joins it"
        )
    }
}
