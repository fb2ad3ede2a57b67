import Etcd
import Model
import Threads

/// Adds the segments of a plan to the database of its backup, and proves that they continue it; it blocks its thread.
struct StateReplay {
    /// The last member list that the added segments report for the state.
    private(set) var members: [EtcdMember]?
    /// Nil if the manifest of the backup is unknown.
    private(set) var writers: WriterTrail?
    private var database: DatabaseReplay
    private var leases: LeaseTrail
    private let base: DatabaseSummary
    private let cluster: ClusterIncarnation

    /// Begins the replay; `base` has the figures of the backup's file.
    init(
        _ database: DatabaseReplay, on base: DatabaseSummary, of cluster: ClusterIncarnation, _ backup: BackupManifest?
    ) {
        self.database = database
        self.base = base
        self.cluster = cluster
        writers = backup.map(WriterTrail.init)
        leases = LeaseTrail(after: base.revision, through: database.revision)
    }

    /// Verifies the plain bytes of the next segment, and adds it.
    mutating func add(_ name: LogSegmentName, _ bytes: [UInt8]) throws {
        let segment: LogSegment
        do throws(ArchiveError) {
            segment = try LogSegment(bytes: bytes, as: name)
            try segment.require(cluster)
        } catch var error {
            error.segment = name
            throw error
        }
        // The segment after the state only has notes about leases.
        if name.after < database.revision { try writers?.add(segment) }
        for entry in segment.entries { try database.add(entry.change) }
        leases.add(segment)
        let notes: [LogSegment.MemberNote] = segment.memberNotes.filter { $0.revision >= base.revision }
        members = notes.last { $0.revision <= database.revision }?.members ?? members
    }

    /// What the file guesses, after the last segment.
    var warnings: [String] { database.warnings(leases: leases.leases) }

    /// Completes the file at a path, and returns its figures; `snapshot` is the fitting that will make a snapshot of it.
    ///
    /// If the data of a cluster was replaced by an older state, revisions are used twice, and the log still has the former
    /// changes. These are recognised by the versions of their keys.
    func finish(at path: String, etcdVersion: String, snapshot: DatabaseFitting?) async throws -> DatabaseSummary {
        _ = try database.finish(leases: leases.leases, isSnapshot: false)
        let file: DatabaseFile = try DatabaseFile(path: path)
        async let checksum: Void? = BlockingTask.run { try snapshot?.appendChecksum(ifKept: file) }
        let summary = try file.summary(tombstones: TombstoneRule(etcdVersion: etcdVersion))
        try await checksum
        guard summary.versionGaps > base.versionGaps else { return summary }
        throw ArchiveError(
            .incomplete, "the change log of \(cluster)",
            "it does not continue the backup at revision \(base.revision): \(summary.versionGaps - base.versionGaps) of "
                + "its changes belong to another history of the keys",
            remedy: "restore the backup without later changes, or start from another backup")
    }
}
