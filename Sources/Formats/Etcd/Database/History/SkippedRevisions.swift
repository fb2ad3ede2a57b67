/// The revisions that a raise has left out, so that the history of a database never had them.
///
/// After a compaction, they look like revisions whose keys were written again. A restored member therefore notes them in
/// the bucket `meta`, where etcd ignores unknown keys and copies them to each new member. Format 1 is a list of pairs of
/// big-endian numbers: the revision before a raise, and that after it.
struct SkippedRevisions: Equatable {
    private(set) var raises: [Range<Int64>] = []

    static let key: [UInt8] = Array("lodestoneSkippedRevisions1".utf8)

    init(_ content: SystemContent) {
        let bytes: [UInt8] = content.buckets["meta"]?[Self.key] ?? []
        bytes.withUnsafeBytes { pairs in
            for offset in stride(from: 0, through: pairs.count - 16, by: 16) {
                add(
                    from: pairs.bigEndian(at: offset, as: Int64.self),
                    to: pairs.bigEndian(at: offset + 8, as: Int64.self))
            }
        }
    }

    /// A later raise from the same revision replaces the former one.
    mutating func add(from revision: Int64, to raised: Int64) {
        raises.removeAll { $0.lowerBound >= revision }
        if revision < raised { raises.append(revision..<raised) }
    }

    func contains(_ revision: Int64) -> Bool { raises.contains { $0.contains(revision - 1) } }

    /// The revision of the last write of a history that is at this revision.
    func lastWrite(at revision: Int64) -> Int64 {
        raises.reversed().reduce(revision) { $1.contains($0 - 1) ? $1.lowerBound : $0 }
    }

    var bytes: [UInt8] {
        raises.flatMap { [$0.lowerBound, $0.upperBound] }.flatMap { withUnsafeBytes(of: $0.bigEndian, Array.init) }
    }
}
