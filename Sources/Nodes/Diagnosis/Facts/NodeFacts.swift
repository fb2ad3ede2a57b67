package import Etcd
package import Inspectors
package import Model

/// What a recovery has found at the peers, on the disk and in the storage.
package struct NodeFacts: Sendable {
    /// The data of this node's member.
    package struct Disk: Sendable, Equatable {
        /// Nil without a readable write-ahead log.
        package var identity: RaftIdentity?
        package var members: [EtcdMember] = []
        /// The members that only the database remembers.
        package var leftovers: [EtcdMember] = []
        /// The revision of the database; nil if it is missing or damaged.
        package var revision: Int64?
        /// The number of requests that only the write-ahead log has.
        package var pending: Int = 0
        /// Whether etcd can start with the data as it is.
        package var isWhole: Bool = false
        /// Whether a restore has written the data, and no leader has added to it.
        package var isUnstarted: Bool = false
        /// Whether etcd has created the database, and has ended before it became a member.
        package var isUnused: Bool = false
        /// Whether a running etcd has lost its files.
        package var isDeleted: Bool = false
        /// The size of the database's file, also of a damaged one.
        package var byteCount: Int64 = 0
        /// What was found, for people.
        package var text: String = ""

        package init(
            identity: RaftIdentity? = nil, members: [EtcdMember] = [], revision: Int64? = nil, pending: Int = 0,
            isWhole: Bool = false,
            text: String = ""
        ) {
            self.identity = identity
            self.members = members
            self.revision = revision
            self.pending = pending
            self.isWhole = isWhole
            self.text = text
        }

        /// Whether there is anything to set aside; an etcd whose files were deleted still has its data.
        package var hasData: Bool { identity != nil || revision != nil || byteCount > 0 && !isUnused || isDeleted }
        /// The highest revision that the data can have.
        package var reach: Int64? { revision.map { $0 + Int64(pending) } }
        /// Whether no key was ever written, as after a start of etcd on an erased disk.
        var isBlank: Bool { reach == 1 }
    }

    /// The newest state in the storage.
    package struct Stored: Sendable, Equatable {
        package var cluster: ClusterID
        package var revision: Int64
        /// The size of its database.
        package var byteCount: Int64

        package init(cluster: ClusterID, revision: Int64, byteCount: Int64 = 0) {
            self.cluster = cluster
            self.revision = revision
            self.byteCount = byteCount
        }
    }

    /// A cluster that a node has started or joined, by its note in the storage.
    package struct Successor: Sendable, Equatable {
        package var cluster: ClusterID
        package var member: String
        /// Whether the note is of this node.
        package var isOwn: Bool
        /// The revision of the data with which the cluster has started; nil if the note does not say.
        package var sourceRevision: Int64?

        package init(cluster: ClusterID, member: String, isOwn: Bool = false, sourceRevision: Int64? = nil) {
            self.cluster = cluster
            self.member = member
            self.isOwn = isOwn
            self.sourceRevision = sourceRevision
        }
    }

    /// The space for new data on this node.
    package struct Room: Sendable, Equatable {
        package let free: ByteCount
        /// What a member needs besides its database.
        package let overhead: ByteCount

        package init(free: ByteCount, overhead: ByteCount) {
            self.free = free
            self.overhead = overhead
        }
    }

    /// What a fresh observation of the controller shows.
    package enum ControllerView: Sendable {
        case majority
        case noMajority
        /// No controller answers, or it has made no new observation.
        case unknown
    }

    /// The member as its files describe it, with the ID of its data.
    package var own: EtcdMember
    package var sightings: [PeerSighting] = [] { didSet { groups = ServingGroup.all(among: sightings) } }
    package private(set) var groups: [ServingGroup] = []
    package var disk: Disk = Disk()
    /// The member on another machine that has the ID of this disk, which is then a copy.
    package var original: EtcdMember?
    package var stored: Stored?
    /// The revisions that the storage had before, `LogGrowth.window` apart and oldest first.
    package var earlierLogRevisions: [Int64] = []
    /// Nil if the controller was not asked.
    package var controllerView: ControllerView?
    /// Why a storage that was named or is known cannot be read.
    package var storageProblem: String?
    /// The members that the backup, the record and the node's import know.
    package var remembered: [EtcdMember] = []
    /// The IDs that the cluster has had, by its backups and its record.
    package var history: Set<ClusterID> = []
    /// The cluster that the record is for.
    package var recorded: ClusterID?
    /// The clusters that the record has left; they link a disk to a cluster that is several recoveries later.
    package var left: [ClusterID] = []
    package var successors: [Successor] = []
    /// The clusters that have followed the writes of the record's cluster, as far as the controller answers.
    package var standbys: [StandbyCopy] = []
    /// The clusters against which a person has chosen.
    package var abandoned: Set<ClusterID> = []
    package var comparisons: [LinePair: MeasuredWrites] = [:]
    /// Nil if it is unknown.
    package var room: Room?
    /// The number of learners that etcd allows.
    package var mostLearners: Int = 1
    /// The members whose data differs from that of a majority.
    package var outvoted: [String] = []
    /// Whether members differ, and no majority shows which are right.
    package var isDisputed: Bool = false
    /// The member at the URL of `--join`, as it describes itself.
    package var joinTarget: EtcdMember?
    /// Whether a plain start of the member has failed.
    package var hasFailedToStart: Bool = false

    package init(own: EtcdMember, stored: Stored? = nil, storageProblem: String? = nil) {
        self.own = own
        self.stored = stored
        self.storageProblem = storageProblem
    }

    package var ownSighting: PeerSighting? { sightings.first { $0.cluster != nil && $0.member.matches(own) } }
    /// The other members that answer.
    package var peers: [PeerSighting] { sightings.filter { $0.cluster != nil && !$0.member.matches(own) } }

    package var lines: KnownLines { KnownLines(self) }
    /// The cluster that the record or the backups are for.
    var followed: ClusterID? { recorded ?? stored?.cluster }
    package var isOutvoted: Bool { outvoted.contains(own.name) }
    /// Whether the member of this node is a serving cluster of its own.
    var servesAlone: Bool { groups.contains { $0.members.allSatisfy(own.matches) } }

    /// The serving members of the cluster that this node's data belongs to; without data, of any cluster.
    package var ownGroup: ServingGroup? {
        let cluster: ClusterID? = ownSighting?.cluster ?? disk.identity?.cluster
        return groups.first { $0.isServed(by: own) } ?? groups.first { $0.cluster == cluster ?? $0.cluster }
    }

    /// The members that answer, but are not in a serving cluster.
    package func peers(apartFrom group: ServingGroup) -> [PeerSighting] {
        peers.filter { $0.cluster != group.cluster || $0.serves && !group.isServed(by: $0.member) }
    }

    /// The known clusters from whose data one was restored step by step, oldest first, and then that cluster.
    package func lineage(of cluster: ClusterID) -> [ClusterID] {
        let known: Set<ClusterID> = history.union(
            left + successors.map(\.cluster) + [disk.identity?.cluster].compactMap(\.self))
        var line: [ClusterID] = [cluster]
        while let source = known.subtracting(line).first(where: { RestoredCluster.isRestored(line[0], from: $0) }) {
            line.insert(source, at: 0)
        }
        return line
    }

    /// Whether one cluster was restored from the data of another, in one step or in several.
    package func descends(_ later: ClusterID?, from earlier: ClusterID?) -> Bool {
        guard let later, let earlier else { return false }
        return lineage(of: later).contains { RestoredCluster.isRestored($0, from: earlier) }
    }

    /// Whether the data of two clusters goes back to the same one.
    package func areRelated(_ one: ClusterID?, _ other: ClusterID?) -> Bool {
        guard let one, let other else { return one == other }
        return !Set(lineage(of: one)).isDisjoint(with: lineage(of: other))
    }
}
