import Etcd

/// The options with which a person makes one line count, and gives another one up.
package struct LineChoice: Sendable, Equatable {
    package private(set) var gone: [String]
    package private(set) var join: String?
    package private(set) var keeps: Bool = false
    package private(set) var replaces: Bool

    package init(_ line: HistoryLine, over other: HistoryLine, _ facts: NodeFacts) {
        (gone, replaces) = (facts.gone, facts.replaces)
        if let group = facts.lines.group(of: line) {
            if other == .disk, facts.isOutvoted { replaces = true } else { join = group.urls.first }
            return
        }
        let group: ServingGroup? = facts.lines.group(of: other)
        let isOwn: Bool = group?.isServed(by: facts.own) ?? (other == .disk)
        let others: [PeerSighting] = group?.sightings.filter { !$0.member.matches(facts.own) } ?? []
        gone += others.map(\.member.label).filter { !facts.gone.contains($0) }
        keeps = line == .disk && !isOwn
        replaces = isOwn || line == .storage && replaces
    }

    /// The options that continue without a serving cluster.
    package init(against group: ServingGroup, _ facts: NodeFacts) {
        self.init(facts.disk.hasData && facts.stored == nil ? .disk : .storage, over: HistoryLine(group), facts)
    }
}
