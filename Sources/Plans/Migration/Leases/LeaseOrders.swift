package import Model

/// What the records say about the leases of a move, from its *former* cluster to its *serving* one.
package struct LeaseOrders: Sendable, Equatable {
    /// Which leases the controller keeps alive at the former cluster, so that no lock becomes free there.
    enum Keeping: Sendable {
        case nothing
        /// Those that the serving cluster has.
        case served
        /// Also those with a key that the serving cluster has: a restarted holder takes its lock with a new lease.
        case succeeded
        /// All, because an expiry would end the way back.
        case all
    }

    /// The name of the serving cluster.
    package var serving: String = ""
    /// Whether the former cluster has no record any more, is being deleted, or is retired and stopped.
    package var isFormerGone: Bool = false
    /// Nil while the clients cannot arrive yet.
    var arrivalEnd: Timestamp?
    var keeping: Keeping = .served
    /// Whether all leases of the former cluster have moved, and not only those of selected keys.
    var isWhole: Bool = true
    /// Whether the former cluster is meant to serve other clients after the move.
    var isFormerInUse: Bool = false
    /// Whether the move has left changes behind, among which can be leases.
    var isLossy: Bool = false
    /// Whether an earlier controller has found that no client holds a lease at the former cluster.
    var wasQuiet: Bool = false
    /// How many leases the serving cluster must have, if sealed gateways have kept their clients away for long.
    var expected: Int64?
    /// The leases that were last seen renewed; a way back removes one that has ended before its next renewal.
    var renewed: [Int64] = []

    init() {}

    /// The orders of a migration among those of its namespace; nil if it has no leases to look after.
    package init?(_ migration: EtcdMigration, among all: [EtcdMigration], former: EtcdCluster?, at now: Timestamp) {
        let (spec, status): (EtcdMigrationSpec, EtcdMigrationStatus) = (migration.spec, migration.status)
        guard let leases = status.leases, !all.contains(where: migration.hasReturned) else { return nil }
        (serving, arrivalEnd, wasQuiet) = (leases.to, leases.arrivalEnd, leases.carried == 0)
        isFormerGone =
            former == nil || former?.metadata.deletionTimestamp != nil
            || former?.status.retirement?.state == .stopped
        isWhole = spec.selection.isEmpty
        isFormerInUse = spec.cutover.source != .frozen
        renewed = leases.renewedIDs.compactMap { Int64($0, radix: 16) }
        isLossy = status.hasFailedOver || status.phase == .rolledBack
        if !isLossy, status.isSwitchingGateways, now - (status.completionTime ?? now) > .seconds(3) {
            expected = status.proof?.leases
        }
        // Two migrations would take each other's renewals for those of a client.
        let isShared: Bool = all.contains {
            $0.metadata.uid != migration.metadata.uid && $0.status.leases?.from == leases.from
        }
        keeping =
            if status.wayBack?.isActive == true {
                .all
            } else if isShared {
                .nothing
            } else if migration.isSourceFrozen {
                // Only a rollback needs the leases of a frozen source.
                migration.wayBackEnds ?? now > now ? .served : .nothing
            } else {
                spec.cutover.source == .frozen && isWhole ? .succeeded : .served
            }
    }

    func isArriving(at now: Timestamp) -> Bool { arrivalEnd.map { now < $0 } ?? true }
}

extension EtcdMigration {
    /// Whether that record is the way back of this one, and has cut over; the leases are then its concern.
    func hasReturned(by record: EtcdMigration?) -> Bool { wayBack(among: record)?.status.phase == .completed }
}
