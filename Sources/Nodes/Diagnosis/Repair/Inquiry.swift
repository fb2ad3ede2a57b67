import Model

/// The facts as the questions of a choice see them.
struct Inquiry {
    /// Why the questions end without a step.
    enum Halt: Error {
        case refusal(NodeRefusal)
        case comparison(LinePair)
    }

    let facts: NodeFacts
    let wishes: NodeWishes
    private let needsComparisons: Bool

    init(_ facts: NodeFacts, _ wishes: NodeWishes, needsComparisons: Bool) {
        self.facts = facts
        self.wishes = wishes
        self.needsComparisons = needsComparisons
    }

    /// The writes that one line has, and another one never had.
    func writes(of line: HistoryLine, notIn other: HistoryLine) throws(Halt) -> MeasuredWrites {
        let pair: LinePair = LinePair(line, notIn: other)
        if let measured = facts.comparisons[pair] { return measured }
        guard needsComparisons else { return .failed("it was not compared") }
        throw .comparison(pair)
    }

    /// Leaves the choice between two lines to a person, who needs to see what only each of them has.
    func choice(between one: HistoryLine, and other: HistoryLine) throws(Halt) -> Halt {
        _ = try (writes(of: one, notIn: other), writes(of: other, notIn: one))
        return .refusal(.twoHistories(one, other))
    }

    /// The former data stays, so a new database and a new write-ahead log have to fit beside it.
    func requireRoom(for database: Int64) throws(Halt) {
        guard let room = facts.room, room.free.bytes < room.overhead.bytes + database else { return }
        throw .refusal(.noRoom(needed: ByteCount(room.overhead.bytes + database), free: room.free))
    }
}
