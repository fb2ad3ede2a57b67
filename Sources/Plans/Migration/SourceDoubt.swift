import Model

/// Decides what a migration does about members of its source whose data differs.
///
/// Any member can have sent a part of the copy, so a destination is refilled once for each member that a majority outvotes.
struct SourceDoubt {
    private let migration: EtcdMigration
    private let members: [DoubtedMember]

    init(of migration: EtcdMigration, _ facts: MigrationFacts) {
        (self.migration, members) = (migration, facts.doubtedMembers)
    }

    /// An outvoted member on which the migration has not acted yet.
    private var news: DoubtedMember? {
        members.first { $0.isOutvoted && !migration.status.avoidedMembers.contains($0.id) }
    }

    /// The decision that takes the place of the planned one before a cut-over; nil if that one stands.
    func overruling(_ planned: MigrationPlan.Decision) -> MigrationPlan.Decision? {
        guard !members.isEmpty, migration.spec.goal == .migrated, migration.status.freezeTime == nil,
            [.seeding, .replaying, .ready, .opening].contains(migration.status.phase)
        else { return nil }
        switch planned {
        case .wait, .retry, .follow, .prove, .take, .verify, .advance, .freeze: break
        default: return nil
        }
        if let news, migration.spec.method != .snapshot { return .refill("the copy may have data of \(news.reason)") }
        guard [.freeze, .advance(.opening)].contains(planned),
            members.contains(where: { !$0.isOutvoted && $0.endTime == nil })
        else { return nil }
        return .wait("no cut-over begins while the members of the source differ without a majority")
    }

    /// Notes that a new copy avoids the outvoted members, and warns if they were found too late for that.
    func note(_ decision: MigrationPlan.Decision, in step: inout Step<EtcdMigration, MigrationEffect>) {
        guard let news else { return }
        switch decision {
        case .begin, .refill, .frozen: break
        case _ where migration.status.phase == .completed:
            guard let end = migration.status.completionTime, news.agreedTime ?? end <= end else { break }
            step.warning(
                "SourceDiffered",
                "the destination may have data of \(news.reason); keep the source, and compare their keys")
        default: return
        }
        step.record.status.avoidedMembers = members.filter(\.isOutvoted).map(\.id)
    }
}
