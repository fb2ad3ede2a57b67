/// The evidence by which the values of members were compared.
public enum ComparisonSource: String, Sendable {
    /// The members computed a HashKV.
    case hashes
    /// The members kept the hashes of a compaction, which cover the data up to its revision.
    case keptHashes
    /// Lodestone computed the HashKV of a snapshot of each member.
    case snapshots
    /// Backups of all members in turn had the same records; there is no hash to show.
    case backups
    /// The cluster has one voting member.
    case none

    /// The name of the figure in the evidence of a member.
    public static let figure: String = "evidence"

    /// The evidence in a sentence; nil if no values were compared.
    package var words: String? {
        switch self {
        case .hashes: "hashes"
        case .keptHashes: "hashes of a compaction"
        case .snapshots: "snapshots"
        case .backups: "backups of all members"
        case .none: nil
        }
    }
}

extension EtcdInspection {
    /// When the last comparison of all values of all members began, in whole seconds; nil without one.
    ///
    /// Kept hashes and backups do not count, because they lack the newest writes.
    package var contentComparedTime: Timestamp? {
        let times: [Timestamp] = status.evidence.compactMap { member in
            let source: ComparisonSource? = member.figures[ComparisonSource.figure].flatMap { .init(rawValue: $0) }
            guard source != nil, source != .keptHashes, source != .backups else { return nil }
            return member.figures["comparedAt"].flatMap { Timestamp($0) }
        }
        return times.count == status.evidence.count ? times.min() : nil
    }
}
