import Etcd
import Model

/// What a recovery has found at the peers, on the disk and in the storage, and what its user has said.
struct NodeFacts: Sendable {
    /// The data of this node's member.
    struct Disk: Sendable, Equatable {
        /// Nil without a readable write-ahead log.
        var identity: RaftIdentity?
        var members: [EtcdMember] = []
        /// The revision of the database; nil if it is missing or damaged.
        var revision: Int64?
        /// The number of requests that only the write-ahead log has.
        var pending: Int = 0
        /// Whether etcd can start with the data as it is.
        var isWhole: Bool = false
        /// Whether a restore has written the data, and no leader has added to it.
        var isUnstarted: Bool = false
        /// Whether a running etcd has lost its files.
        var isDeleted: Bool = false
        /// What was found, for people.
        var text: String = ""

        /// The highest revision that the data can have.
        var reach: Int64? { revision.map { $0 + Int64(pending) } }
        /// Whether no key was ever written, as after a start of etcd on an erased disk.
        var isBlank: Bool { reach == 1 }
    }

    /// The newest state in the storage.
    struct Stored: Sendable, Equatable {
        var cluster: ClusterID
        var revision: Int64
    }

    /// A cluster that another node has started, by its note in the storage.
    struct Successor: Sendable, Equatable {
        var cluster: ClusterID
        var member: String
    }

    var own: EtcdMember
    var sightings: [PeerSighting] = []
    var disk: Disk = Disk()
    var stored: Stored?
    /// Why a storage that was named or is known cannot be read.
    var storageProblem: String?
    /// The members that the backup, the record and the node's import know.
    var remembered: [EtcdMember] = []
    /// The IDs that the cluster has had, by its backups and its record.
    var history: Set<ClusterID> = []
    /// The cluster that the record is for.
    var recorded: ClusterID?
    /// The clusters that the record has left; they link a disk to a cluster that is several recoveries later.
    var left: [ClusterID] = []
    var successors: [Successor] = []
    /// The members whose data differs from that of a majority.
    var outvoted: [String] = []
    /// Whether members differ, and no majority shows which are right.
    var isDisputed: Bool = false
    /// Whether a plain start of the member has failed.
    var hasFailedToStart: Bool = false

    var gone: [String] = []
    /// Whether the user gives up the data of this member.
    var replaces: Bool = false
    /// The member of the cluster that the user has chosen.
    var chosen: EtcdMember?

    var ownSighting: PeerSighting? { sightings.first { $0.cluster != nil && $0.member.hasAddress(of: own) } }
    /// The other members that answer.
    var peers: [PeerSighting] { sightings.filter { $0.cluster != nil && !$0.member.hasAddress(of: own) } }

    func isGone(_ member: EtcdMember) -> Bool { gone.contains(member.label) }

    /// The known clusters from whose data one was restored step by step, oldest first, and then that cluster.
    func lineage(of cluster: ClusterID) -> [ClusterID] {
        let known: Set<ClusterID> = history.union(
            left + successors.map(\.cluster) + [disk.identity?.cluster].compactMap(\.self))
        var line: [ClusterID] = [cluster]
        while let source = known.subtracting(line).first(where: { RestoredCluster.isRestored(line[0], from: $0) }) {
            line.insert(source, at: 0)
        }
        return line
    }

    /// Whether one cluster was restored from the data of another, in one step or in several.
    func descends(_ later: ClusterID?, from earlier: ClusterID?) -> Bool {
        guard let later, let earlier else { return false }
        return lineage(of: later).contains { RestoredCluster.isRestored($0, from: earlier) }
    }

    func areRelated(_ one: ClusterID?, _ other: ClusterID?) -> Bool {
        one == other || descends(one, from: other) || descends(other, from: one)
    }
}

extension NodeFacts.Disk {
    /// Verifies the data; this blocks the thread.
    init(reading disk: MemberDisk) {
        self.init(identity: disk.identity, members: disk.stored?.members ?? [], text: "no database")
        guard InputFile.exists(disk.database) else { return }
        do throws(DatabaseError) {
            let file: DatabaseFile = try DatabaseFile(path: disk.database, isLockIgnored: true)
            let summary: DatabaseSummary = try file.summary()
            let tail: LogTail = LogTail(files: disk.logFiles, after: try file.storedMembers().index)
            // etcd creates an empty database before it fails to start.
            guard !members.isEmpty || summary.revision > 1 else {
                text = "an empty database"
                return
            }
            (revision, pending, isWhole) = (summary.revision, tail.changes, !tail.isDamaged && !disk.isHeld)
            isUnstarted = tail.term == 1 && !tail.isDamaged
            text =
                "revision \(summary.revision)"
                + (pending == 0 ? "" : " and \(pending) later \(pending == 1 ? "request" : "requests")")
                + (tail.isDamaged
                    ? "; the write-ahead log is damaged or missing"
                    : "; the log ends at term \(tail.term), index \(tail.index)")
        } catch {
            text = "the database cannot be used (\(error.detail))"
        }
    }
}
