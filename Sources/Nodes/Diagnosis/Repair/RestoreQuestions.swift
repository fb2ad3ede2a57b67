import Etcd
package import Inspectors
package import Model

/// The questions of `recover` for `restore member`, whose user has already chosen the state in `NodeFacts.stored`.
package struct RestoreQuestions {
    /// A copy beside that state.
    package enum Copy: Sendable, Equatable {
        case state
        case disk
        case peer(PeerSighting)
        case standby(StandbyCopy)
    }

    /// Why the restored member would become a second cluster.
    package enum Split: Sendable, Equatable {
        case serving(ServingGroup)
        /// These members are a majority, and this machine cannot ask them.
        case mayServe([String])
    }

    /// What the user of `restore member` has asked for.
    package struct Order: Sendable {
        /// The ID of the restored cluster, whose members may already serve; nil in a dry run.
        package var restored: ClusterID?
        /// Whether other members may have been restored and started already.
        package var isFollowing: Bool = false
        /// Whether the user replaces the files of a new installation, whose data then does not count either.
        package var replacesInstallation: Bool = false

        package init(restored: ClusterID?) { self.restored = restored }
    }

    /// The comparison of this disk with the state.
    package static let pair: LinePair = LinePair(.disk, notIn: .storage)

    private let facts: NodeFacts
    private let order: Order
    /// The highest revision that the write-ahead log beside a damaged database can reach; nil if it is unknown.
    private let logReach: Int64?

    package init(_ facts: NodeFacts, _ order: Order, logReach: Int64? = nil) {
        self.facts = facts
        self.order = order
        self.logReach = logReach
    }

    /// Whether the facts lack the comparison `pair`; a higher revision of the same cluster needs none.
    package var needsComparison: Bool {
        let isAhead: Bool =
            facts.lines.cluster(of: .disk) == facts.stored?.cluster
            && RevisionOrder(of: facts.disk.revision, to: facts.stored?.revision) == .ahead
        return facts.disk.revision != nil && hasDisk && !isAhead && facts.comparisons[Self.pair] == nil
    }

    /// Nil if no majority of this cluster serves.
    package var split: Split? {
        let serving: ServingQuestions = ServingQuestions(Inquiry(facts, NodeWishes()))
        let group: ServingGroup? = facts.groups.first { group in
            group.cluster != order.restored && !group.members.allSatisfy(facts.own.hasAddress)
                && (facts.areRelated(group.cluster, facts.stored?.cluster) || !serving.isForeign(group))
        }
        if let group { return .serving(group) }
        let hidden: [String] = facts.sightings.filter { $0.distrust != nil }.map(\.member.label)
        return !order.isFollowing && hidden.count * 2 > facts.sightings.count ? .mayServe(hidden) : nil
    }

    /// The copies that may have writes which the state lacks.
    package var losers: [Copy] {
        let peers: [PeerSighting] = facts.sightings.filter { $0.cluster != nil && $0.cluster != order.restored }
        let copies: [Copy] = (hasDisk ? [.disk] : []) + peers.map(Copy.peer) + facts.standbys.map(Copy.standby)
        return DataChoice.losers(keeping: Copy.state, among: copies) { copy, _ in ownWrites(of: copy) }
    }

    package func ownWrites(of copy: Copy) -> OwnWrites {
        switch copy {
        case .state: .disproven
        case .disk where facts.disk.revision == nil:
            OwnWrites(kinship: .sameHistory, revision: logReach, otherRevision: facts.stored?.revision)
        case .disk: facts.lines.ownWrites(Self.pair, facts.comparisons[Self.pair] ?? .failed("it was not compared"))
        case .peer(let peer): facts.lines.ownWrites(of: peer, beside: facts.stored?.cluster, at: facts.stored?.revision)
        case .standby(let standby): facts.lines.ownWrites(of: standby, beside: .storage)
        }
    }

    /// Whether the disk has data that counts; a member that was restored and has not served has only a backup.
    private var hasDisk: Bool {
        guard facts.disk.revision != nil else { return logReach != nil }
        return !facts.disk.isUnstarted && !(order.replacesInstallation && hasStartedEmpty)
    }

    /// The state has another write at each revision of the disk.
    private var hasStartedEmpty: Bool {
        guard let writes = facts.comparisons[Self.pair]?.writes else { return false }
        return writes.sharedRevision == 0
            && RevisionOrder(of: facts.stored?.revision, to: writes.lastRevision).hasReached
    }
}
