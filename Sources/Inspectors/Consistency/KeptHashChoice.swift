import Model

/// Chooses a compaction whose hash all members that answer have kept.
///
/// From etcd 3.5.5 on, a compaction hashes the data on its way, and the member keeps the last ten hashes in memory. It
/// keeps none if the compaction before was unfinished. Asked for a hash that it lacks, it refuses an older revision, but
/// computes that of its last compaction under the lock. So the last one is chosen only if that cannot happen or hurt.
package struct KeptHashChoice: Equatable, Sendable {
    private static let firstRelease: EtcdVersion = EtcdVersion(3, 5, 5)
    /// How far the clocks of the members may be ahead.
    private static let clockTolerance: Duration = .seconds(5)

    /// The indices of the members to ask, the leader last.
    package let members: [Int]
    package let revision: Int64
    /// When the first member computed its hash.
    let time: Timestamp
    /// Whether the metrics must first stay the same for a moment: they show a compaction only after its first phase.
    package let needsSecondLook: Bool

    /// Decides; nil if no hash is newer than the last comparison and safe to ask for.
    init?(_ seen: ConsistencyObservation, earlier: ConsistencyObservation?, isHashAllowed: Bool) {
        let members: [Int] = seen.leaderLast.filter { !seen.members[$0].isLearner && seen.failure(of: $0) == nil }
        let versions: [EtcdVersion] = members.compactMap { seen.status(of: $0).flatMap { EtcdVersion($0.version) } }
        let present: [MemberGauges] = members.compactMap { seen.members[$0].gauges }
        guard members.count > 1, versions.count(where: { $0 >= Self.firstRelease }) == members.count,
            present.count == members.count, let last = Self.common(present)
        else { return nil }
        let former: [MemberGauges] = zip(members, present).compactMap { index, now in
            let before: MemberGauges? = earlier?.members.first { $0.id == seen.members[index].id }?.gauges
            return now.start != nil && before?.start == now.start ? before : nil
        }
        let isKnown: Bool = former.count == present.count
        // Exactly one compaction after a time without any: it had no unfinished one before it.
        let isSingle: Bool =
            isKnown && zip(former, present).allSatisfy { $0.compactions.map { $0 + 1 } == $1.compactions }
        let older: MemberGauges.Compaction? = isKnown ? Self.common(former) : nil
        guard let chosen = isHashAllowed || isSingle ? last : older.flatMap({ $0.revision < last.revision ? $0 : nil }),
            chosen.end <= seen.takenAt + Self.clockTolerance, seen.comparedAt.map({ chosen.end > $0 }) ?? true
        else { return nil }
        (self.members, revision, time) = (members, chosen.revision, min(chosen.end, seen.takenAt))
        needsSecondLook = !isHashAllowed && isSingle
    }

    /// The last compaction of all members, with its earliest end; nil unless all have finished the same one.
    private static func common(_ gauges: [MemberGauges]) -> MemberGauges.Compaction? {
        let all: [MemberGauges.Compaction] = gauges.compactMap(\.compaction)
        return all.count == gauges.count && Set(all.map(\.revision)).count == 1 ? all.min { $0.end < $1.end } : nil
    }
}
