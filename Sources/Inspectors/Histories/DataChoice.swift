/// Which data counts when a cluster is created again: in a Local recovery, in `recover` on a node, and in
/// `restore member`.
///
/// **The safety rule: a copy is kept by default only if no other copy may have own writes beside it.** In any other
/// case, a person names the copy to keep.
///
/// - A *write* is one revision.
/// - A *copy* is data that is left: the disk of a member, a serving cluster, the newest state in a storage, or a standby.
///   A disk that cannot be read is no copy, but its files are kept.
/// - A *history* is one sequence of writes. Raft gives each member a beginning of one history. A restore, a forced
///   cluster, an older disk or the log of an isolated leader can *fork* it, also under the same cluster ID.
/// - The *own writes* of a copy are those that the other copy lacks (`OwnWrites`).
///
/// A higher revision means newer data only within one history. An unknown revision shows nothing, so its copy may have
/// own writes.
package enum DataChoice<Copy: Equatable>: Equatable {
    /// This copy has the writes of all others.
    case keep(Copy)
    /// Each of these copies may have own writes, so a person has to choose.
    case twoHistories(Copy, Copy)
    case noData

    /// Chooses among copies; of those with the same writes, the earlier one is kept.
    ///
    /// `ownWrites` compares its first copy with its second one. It is asked only about pairs that decide.
    package init<Failure: Error>(among copies: [Copy], ownWrites: (Copy, Copy) throws(Failure) -> OwnWrites)
        throws(Failure)
    {
        var conflict: DataChoice = .noData
        var isMutual: Bool = false
        for copy in copies {
            let losers: [Copy] = try Self.losers(keeping: copy, among: copies, ownWrites: ownWrites)
            if losers.isEmpty {
                self = .keep(copy)
                return
            }
            for loser in losers where !isMutual {
                isMutual = try ownWrites(copy, loser).mayExist
                conflict = .twoHistories(copy, loser)
            }
        }
        self = conflict
    }

    /// The copies that may lose writes if one copy is kept; the rule allows it by default only if there are none.
    package static func losers<Failure: Error>(
        keeping kept: Copy, among copies: [Copy], ownWrites: (Copy, Copy) throws(Failure) -> OwnWrites
    ) throws(Failure) -> [Copy] {
        var losers: [Copy] = []
        for copy in copies where copy != kept {
            if try ownWrites(copy, kept).mayExist { losers.append(copy) }
        }
        return losers
    }
}

extension DataChoice: Sendable where Copy: Sendable {}
