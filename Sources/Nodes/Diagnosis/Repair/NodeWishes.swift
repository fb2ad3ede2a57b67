import Etcd
import Model

/// What the user of `lodestone recover` has chosen with its options; `NodeFacts` has what the command has seen.
package struct NodeWishes: Sendable, Equatable {
    /// The names or IDs of the members, and the IDs of the clusters, that the user calls lost.
    package var gone: [String]
    /// A client URL of the cluster whose writes count.
    package var join: String?
    /// Whether the data of this member counts, and not any other history.
    package var keeps: Bool
    /// Whether the user gives up the data of this member.
    package var replaces: Bool
    /// Whether the files of the node get a new address.
    package var isMoving: Bool = false

    package init(gone: [String] = [], join: String? = nil, keeps: Bool = false, replaces: Bool = false) {
        self.gone = gone
        self.join = join
        self.keeps = keeps
        self.replaces = replaces
    }

    /// Whether the user has chosen a history, which the other nodes then have to join by name.
    package var hasChoice: Bool { chooses(against: .storage) }

    /// Whether that choice is against a line; keeping the data is no choice against the disk.
    func chooses(against line: HistoryLine) -> Bool { join != nil || keeps && line != .disk }

    /// Whether the user has named a member as lost, by its name or its ID.
    func isGone(_ member: EtcdMember) -> Bool {
        gone.contains(member.label) || member.id != 0 && gone.contains(member.id.text)
    }

    /// Whether the user has named all serving members of a cluster as lost.
    func givesUp(_ group: ServingGroup, _ facts: NodeFacts) -> Bool {
        group.sightings.allSatisfy { $0.member.matches(facts.own) ? replaces : isGone($0.member) }
    }

    /// Whether the repair of a member outside a cluster finds that cluster only by `--join`.
    package func needsJoin(_ peer: PeerSighting, to group: ServingGroup, _ facts: NodeFacts) -> Bool {
        hasChoice || !facts.areRelated(peer.cluster, group.cluster)
    }

    /// The options with which the user makes one line count, and gives another one up.
    package func choosing(_ line: HistoryLine, over other: HistoryLine, _ facts: NodeFacts) -> NodeWishes {
        var next: NodeWishes = self
        next.join = nil
        next.keeps = false
        if let group = facts.lines.group(of: line) {
            if other == .disk, facts.isOutvoted { next.replaces = true } else { next.join = group.urls.first }
            return next
        }
        let group: ServingGroup? = facts.lines.group(of: other)
        let isOwn: Bool = group?.isServed(by: facts.own) ?? (other == .disk)
        let others: [PeerSighting] = group?.sightings.filter { !$0.member.matches(facts.own) } ?? []
        next.gone += others.map(\.member.label).filter { !gone.contains($0) }
        next.keeps = line == .disk && !isOwn
        next.replaces = isOwn || line == .storage && replaces
        return next
    }

    /// The options that continue without a serving cluster.
    package func choosing(against group: ServingGroup, _ facts: NodeFacts) -> NodeWishes {
        choosing(facts.disk.hasData && facts.stored == nil ? .disk : .storage, over: HistoryLine(group), facts)
    }
}
