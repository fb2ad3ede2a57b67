import Model

/// The members of a cluster by the files of one of them: those of raft, matched by ID.
///
/// No single place in these files is always right:
///
/// - etcd 3.5.1 to 3.5.19 never changes an entry of the bucket `members`. A member that has joined stays without a name,
///   a promoted one stays a learner, and a changed peer URL stays the former one.
/// - A restore with etcd 3.4 leaves the former members in that bucket (etcd-io/etcd#13196).
/// - `confState` in the bucket `meta` has raft's voters and learners. etcd 3.4 does not write it, and `etcdutl snapshot
///   restore` leaves that of the former cluster until the members change.
/// - The raft snapshot and the write-ahead log are right, but a backup does not contain them.
public struct StoredMembers: Sendable, Equatable {
    /// The voters and learners of raft, in the order of their IDs' text; a name or URL that no file has is empty.
    public var members: [EtcdMember] = []
    /// The members that only the bucket `members` remembers.
    public var leftovers: [EtcdMember] = []
    /// Whether the files cannot prove which members are leftovers.
    public var isInDoubt: Bool = false
    /// The index of the last raft entry in the database; of several files of a cluster, the one with the highest index
    /// is the newest.
    public var index: UInt64 = 0

    public init() {}

    /// Judges a database alone; `configuration` is its `confState`.
    init(bucket: [EtcdMember], configuration: RaftConfiguration?, index: UInt64) {
        self.index = index
        members = bucket
        guard let configuration else {
            isInDoubt = bucket.count > 1
            return
        }
        // Only a restore removes a member of raft from the bucket, and it has then written the whole bucket.
        guard configuration.all.isSubset(of: bucket.map(\.id)) else { return }
        members = configuration.members(describedBy: bucket)
        leftovers = bucket.filter { !configuration.all.contains($0.id) }
        // A restore to more members can also keep the ID of each former one.
        isInDoubt = !leftovers.isEmpty
    }

    /// All entries of the bucket, and the members of raft.
    var known: [EtcdMember] { members + leftovers }

    /// Adds what the other files of the database's member know, also while it runs.
    ///
    /// - Parameters:
    ///   - snapshots: The directory with the raft snapshots, which also has the database.
    ///   - logFiles: The files of the write-ahead log, in order.
    /// - Returns: The members; none for an empty database.
    package func completed(snapshots: String, logFiles: [String]) -> StoredMembers {
        guard !known.isEmpty else { return self }
        let logged: LoggedMembers = LoggedMembers(files: logFiles, after: RaftSnapshot(newestIn: snapshots), self)
        var result: StoredMembers = self
        guard logged.isComplete else {
            result.members = members.map { $0.completed(by: logged.members) }
            return result
        }
        result.members = logged.members.map { $0.completed(by: known) }.sorted { $0.id.text < $1.id.text }
        result.leftovers = known.filter { entry in !logged.members.contains { $0.id == entry.id } }
        result.isInDoubt = false
        return result
    }
}
