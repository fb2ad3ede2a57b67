import Inspectors
import Model

/// The facts and wishes as the questions of one choice see them.
///
/// A comparison that the facts lack has an unknown result, so every question has an answer. The inquiry notes the first
/// such comparison; the caller makes it, and asks again.
final class Inquiry {
    let facts: NodeFacts
    let wishes: NodeWishes
    private(set) var missingComparison: LinePair?

    init(_ facts: NodeFacts, _ wishes: NodeWishes) {
        self.facts = facts
        self.wishes = wishes
    }

    /// The writes that one line has, and another one never had.
    func writes(of line: HistoryLine, notIn other: HistoryLine) -> MeasuredWrites {
        let pair: LinePair = LinePair(line, notIn: other)
        if let measured = facts.comparisons[pair] { return measured }
        missingComparison = missingComparison ?? pair
        return .failed("it was not compared")
    }

    /// The comparison that `DataChoice` asks for.
    func ownWrites(of line: HistoryLine, beside other: HistoryLine) -> OwnWrites {
        facts.lines.ownWrites(LinePair(line, notIn: other), writes(of: line, notIn: other))
    }

    /// Whether a line may have writes that a serving cluster lacks, so that the cluster does not count by default.
    ///
    /// A comparison that is still to be made sets no cluster aside. Nor does a cluster whose revision is unknown need to
    /// be set aside, because no member joins it.
    func mayBeAhead(_ line: HistoryLine, of group: ServingGroup) -> Bool {
        let other: HistoryLine = HistoryLine(group)
        let own: OwnWrites = ownWrites(of: line, beside: other)
        guard own == .unknown else { return own.mayExist }
        return group.revision != nil && facts.comparisons[LinePair(line, notIn: other)] != nil
    }

    /// Leaves the choice between two lines to a person, who needs to see what only each of them has.
    func twoHistories(_ one: HistoryLine, _ other: HistoryLine) -> NodeRefusal {
        _ = writes(of: one, notIn: other)
        _ = writes(of: other, notIn: one)
        return .twoHistories(one, other)
    }

    /// The former data stays, so a new database and a new write-ahead log have to fit beside it.
    func lackOfRoom(for database: Int64) -> NodeRefusal? {
        guard let room = facts.room, room.free.bytes < room.overhead.bytes + database else { return nil }
        return .noRoom(needed: ByteCount(room.overhead.bytes + database), free: room.free)
    }
}
