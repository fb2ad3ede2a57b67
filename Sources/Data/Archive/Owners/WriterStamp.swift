import Crypto
package import Model

/// Says which record has stored a backup or a segment, and whose data that record continues.
///
/// etcd derives its cluster ID from the peer URLs and the token, so clusters with equal set-ups have the same folder.
/// Only the objects of an Imported cluster have a stamp; the incarnation of a Local cluster is a random token itself.
package struct WriterStamp: Sendable, Hashable, CustomStringConvertible {
    /// Stands for the writers of earlier releases, whose objects have no stamp.
    static let unknown: String = "0"
    /// Each segment names the predecessors, so only the latest ones are kept.
    private static let mostPredecessors: Int = 8

    /// The token of the record, in hexadecimal.
    package let writer: String
    /// The writers whose data it continues, the latest one first.
    private(set) var predecessors: [String] = []
    /// The revision up to which their data is known to be its own.
    private(set) var provenThrough: Int64 = 0

    /// Creates the stamp of a record that continues no other one.
    package init(record uid: String) { writer = Hex.encode(Array(SHA256.hash("writer \(uid)").prefix(8))) }

    /// Reads a stored stamp; nil if the text has another form.
    init?(text: String) {
        let parts: [String] = text.split(separator: ":").map(String.init)
        guard let first = parts.first, parts.allSatisfy({ $0.count <= 19 && $0.allSatisfy(\.isHexDigit) }) else {
            return nil
        }
        writer = first
        provenThrough = parts.dropFirst().first.flatMap { Int64($0) } ?? 0
        predecessors = Array(parts.dropFirst(2))
    }

    /// The stored form: the writer, and with predecessors also the proven revision and their tokens.
    package var description: String {
        (predecessors.isEmpty ? [writer] : [writer, "\(provenThrough)"] + predecessors).joined(separator: ":")
    }

    /// Whether the data of another writer up to a revision is also that of this one; nil is an earlier release.
    package func covers(_ other: WriterStamp?, through revision: Int64) -> Bool {
        other?.writer == writer || follows(other) && revision <= provenThrough
    }

    func follows(_ other: WriterStamp?) -> Bool { predecessors.contains(other?.writer ?? Self.unknown) }

    /// Whether both had the same data at some time.
    func isRelated(to other: WriterStamp) -> Bool {
        !Set([writer] + predecessors).subtracting([Self.unknown]).isDisjoint(with: [other.writer] + other.predecessors)
    }

    /// The stamp with the predecessors that the same record has in other storages.
    package func inheriting(from others: [WriterStamp]) -> WriterStamp {
        others.reduce(self) { $0.continuing([$1], through: $1.provenThrough) }
    }

    /// The stamp after the data of other writers was found to be its own, up to a revision.
    package func continuing(_ others: [WriterStamp?], through revision: Int64) -> WriterStamp {
        let named: [String] = others.map { $0?.writer ?? Self.unknown } + others.flatMap { $0?.predecessors ?? [] }
        var seen: Set<String> = [writer]
        var stamp: WriterStamp = self
        stamp.predecessors = Array(
            (named + predecessors).filter { seen.insert($0).inserted }.prefix(Self.mostPredecessors))
        stamp.provenThrough = stamp.predecessors.isEmpty ? 0 : max(provenThrough, revision)
        return stamp
    }
}

extension WriterStamp: FieldValue {
    package static var schema: Schema { String.schema }

    /// Decodes the text that segments have too.
    package static func decode(_ value: Value, _ decoding: inout Decoding) -> WriterStamp? {
        if let text = value.string, let stamp = WriterStamp(text: text) { return stamp }
        decoding.problem(.invalid, "is not the stamp of a record")
        return nil
    }

    package var encoded: Value { .string(description) }
}
