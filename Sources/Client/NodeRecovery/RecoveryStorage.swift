import Archive
import Crypto
import Diagnosis
import Etcd
import Glibc
import Model
import NodeReading
import NodeRepair
import System
import Transport

/// The backups of a cluster as a recovery reads them: in a storage, or through the controller.
final class RecoveryStorage: RepairStorage, StoredLine {
    /// The newest state.
    private(set) var plan: StatePlan = StatePlan()
    private(set) var sets: [NodeFileSet] = []
    private(set) var notes: [RecoveryNote] = []
    /// The IDs of the clusters that have backups.
    private(set) var history: Set<ClusterID> = []
    /// The clusters against which a person has chosen; nil if the controller reads the storage.
    private(set) var abandoned: Set<ClusterID>?
    /// All that may be members in the newest state, once it is fetched.
    private(set) var members: [EtcdMember] = []

    private var options: StateOptions
    private let feed: (StateOptions, StoredStates?, _ isPlanOnly: Bool) -> StatePart.Feed
    /// The last listing, in which all plans are made; nil if the controller reads the storage.
    private var states: StoredStates?
    /// Nil if the controller reads the storage.
    private let place: (location: BackupLocation, keys: BackupKeyring?)?
    var isWritable: Bool { place != nil }
    private let session: Session
    private var fetched: (path: String, summary: DatabaseSummary)?
    private var descriptors: [Int32] = []

    init(at text: String, cluster: String?, _ given: StateOptions, _ engine: HTTPEngine, in session: Session)
        async throws
    {
        let location: BackupLocation = try await given.location(text, cluster: cluster, engine, in: session)
        var listed: StoredStates = try given.states(at: location, in: session)
        try await listed.list(for: PastPoint())
        options = given
        place = (location, listed.reader.catalog.trust.keys)
        self.session = session
        states = listed
        feed = { [listed] in $0.feed(of: $1 ?? listed, at: location, isPlanOnly: $2) }
        let backups: [BackupManifest] = listed.reader.catalog.listing.manifests
        abandoned = listed.reader.catalog.abandoned
        options.past.incarnation =
            given.past.incarnation ?? location.point.incarnation
            ?? BackupChoice.lastIncarnation(among: backups, abandoned: abandoned ?? [])
        history = Set(backups.compactMap { ClusterID(text: $0.cluster.id) })
        try await readPlan()
    }

    init(of cluster: String, through connection: Connection, _ given: StateOptions, in session: Session) async throws {
        (options, place, self.session) = (given, nil, session)
        feed = { $0.feed(of: cluster, connection, isPlanOnly: $2) }
        try await readPlan()
    }

    deinit { for descriptor in descriptors { close(descriptor) } }

    var stored: NodeFacts.Stored {
        NodeFacts.Stored(
            cluster: ClusterID(text: plan.backup.cluster.id) ?? 0, revision: plan.revision,
            byteCount: fetched.map { Int64($0.summary.byteCount) } ?? plan.backup.file.size)
    }

    private var latest: StateOptions {
        var latest: StateOptions = options
        latest.isLatest = true
        return latest
    }

    /// Reads the newest state and the notes again.
    func refresh() async throws {
        try await states?.list(for: PastPoint())
        try await readPlan()
    }

    private func readPlan() async throws {
        let head: (plan: StatePlan, nodeFiles: [NodeFileSet]?) = try await StateFile.head(
            of: feed(latest, states, true))
        (plan, sets, options.wantsNodeFiles) = (head.plan, head.nodeFiles ?? sets, false)
        history.insert(stored.cluster)
        if let place { notes = try await RecoveryNote.all(at: place.location, keys: place.keys) }
    }

    /// The verified database of the newest state, in a file without a name.
    func fetch() async throws -> (path: String, summary: DatabaseSummary) {
        if let fetched, fetched.summary.revision >= plan.revision { return fetched }
        try session.console.note("reading the backup \(plan.backup.name.inert) and its change log")
        let (path, file): (String, StateFile) = try await write(latest)
        fetched = (path, file.summary)
        try session.warn(ofState: file.plan.warnings)
        members = BackupMembers(of: file).candidates.filter(\.isWellFormed)
        // A member is at most one minor release ahead of its cluster.
        if let named = EtcdVersion(file.plan.backup.etcdVersion),
            let found = file.summary.clusterVersion.flatMap({ EtcdVersion($0) }),
            named.major != found.major || !(0...1).contains(named.minor - found.minor)
        {
            try session.warnOnce(
                "the manifest of the backup names etcd \(named), but its database is of \(found.major).\(found.minor); "
                    + "check the version of etcd on this node")
        }
        return (path, file.summary)
    }

    func newestState() async throws -> String { try await fetch().path }

    func state(of cluster: ClusterID, at revision: Int64) async throws -> String {
        try session.console.note("reading revision \(revision) from the backups and the change log")
        var past: StateOptions = options
        past.past.revision = Int(revision)
        // The incarnation of an Imported cluster is its ID.
        if cluster != stored.cluster { past.past.incarnation = cluster.text }
        let (path, file): (String, StateFile) = try await write(past)
        guard file.plan.backup.cluster.id == cluster.text, file.plan.backup.replaced == nil else {
            throw CommandFailure("revision \(revision) may be of another history")
        }
        return path
    }

    private func write(_ state: StateOptions) async throws -> (String, StateFile) {
        let path: String =
            "\(session.path(options.reading.scratch))/lodestone-recover-\(Hex.encode(RandomBytes.make(count: 8))).db"
        let file: StateFile = try await StateFile.write(feed(state, states, false), to: path, isSnapshot: false)
        defer { unlink(path) }
        let descriptor: Int32 = try Files<FileError>.open(path, O_RDONLY)
        descriptors.append(descriptor)
        return ("/proc/self/fd/\(descriptor)", file)
    }

    /// Writes the database of the newest backup without the change log, so that it has its own raft index.
    func fetchBackup(to path: String) async throws {
        var only: StateOptions = options
        only.past.backup = plan.backup.name
        _ = try await StateFile.write(feed(only, states, false), to: path, isSnapshot: false)
    }

    /// Notes a new cluster before it starts.
    ///
    /// - Throws: `CommandFailure` if another node has noted one since the plan was made.
    func claim(_ note: RecoveryNote) async throws {
        try await requireNoRival(of: note.member)
        try await store(note)
        try await requireNoRival(of: note.member)
    }

    func store(chosen: ClusterID, abandoned: Set<ClusterID>) async throws {
        guard let place else { return }
        do {
            try await HistoryChoice.store(
                chosen: chosen, abandoned: abandoned, at: place.location, keys: place.keys, time: session.now())
        } catch let error as ArchiveError {
            try session.warnOnce("the storage does not take the choice, so a later repair asks again (\(error))")
        }
    }

    /// Notes the addresses of a member, unless a note has them.
    func store(_ note: RecoveryNote) async throws {
        guard let place, !notes.contains(where: { $0.clusterID == note.clusterID && $0.peerURLs == note.peerURLs })
        else { return }
        notes.append(note)
        do {
            try await note.store(at: place.location, keys: place.keys, time: session.now())
        } catch let error as ArchiveError {
            try session.warnOnce(
                "the storage takes no note of this recovery, so further nodes may need --join (\(error))")
        }
    }

    private func requireNoRival(of member: String) async throws {
        guard let place,
            let rival = try await RecoveryNote.all(at: place.location, keys: place.keys).first(where: {
                !notes.contains($0)
            })
        else { return }
        throw CommandFailure(
            "\(rival.member.inert) is starting the cluster too; when it has ended, run the command again, so that \(member.inert) joins it"
        )
    }
}
