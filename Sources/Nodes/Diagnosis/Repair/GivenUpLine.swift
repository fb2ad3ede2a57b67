import Model

/// A line whose data no longer counts after a repair, with the writes that only it has.
package struct GivenUpLine: Sendable, Equatable {
    package let pair: LinePair
    package let measured: MeasuredWrites
    /// Whether an option of the user has chosen against it.
    package let isChosen: Bool

    init(_ pair: LinePair, _ facts: NodeFacts, _ wishes: NodeWishes) {
        self.pair = pair
        measured = facts.comparisons[pair] ?? .failed("it was not compared")
        let isNamed: Bool =
            pair.line == .disk
            ? wishes.replaces : facts.lines.group(of: pair.line).map { wishes.givesUp($0, facts) } ?? false
        isChosen = isNamed || wishes.chooses(against: pair.line)
    }

    /// The lines that a choice gives up, each with the line that counts instead.
    static func pairs(of choice: NodeChoice, _ facts: NodeFacts, _ wishes: NodeWishes) -> [LinePair] {
        var lines: [HistoryLine] = []
        let kept: HistoryLine
        if let group = choice.group {
            kept = HistoryLine(group)
            if case .join = choice, facts.disk.hasData { lines.append(.disk) }
            if facts.lines.storageMayBeAhead(of: group, wishes) { lines.append(.storage) }
        } else if case .found(let fromDisk) = choice {
            kept = fromDisk ? .disk : .storage
            if fromDisk ? facts.stored != nil : facts.disk.hasData { lines.append(fromDisk ? .storage : .disk) }
        } else {
            return []
        }
        // The disk of a member that serves alone is its whole cluster.
        let others: [ServingGroup] = facts.groups.filter { !$0.members.allSatisfy(facts.own.matches) }
        return (lines + others.map(HistoryLine.init).filter { $0 != kept }).map { LinePair($0, notIn: kept) }
    }
}
