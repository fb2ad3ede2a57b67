package import Model

/// The one rule for the leases of a move: a lease lives in both clusters while its holder renews it in one.
///
/// The controller *carries* a lease at the serving cluster until its holder has had time to arrive, and for as long as
/// the former cluster confirms the lease to a client. It *keeps* the lease at the former cluster while the serving
/// one has it. Its own renewals never count as those of a client, so an abandoned lease ends.
///
/// The ledger says which calls are due and takes their answers, for the controller and for the simulation. All that it
/// knows is read from the clusters again after a restart.
///
/// The time to arrive is 30 seconds; with users, each lease adds a quarter of a second. A restart begins the two TTLs
/// of an abandoned lease again. The deletion of the migration does not wait for the first renewal of a lease with a TTL
/// above 90 seconds (event `LeasesLeft`).
package struct LeaseLedger: Sendable {
    /// The most leases that are read at once; an answer is the less exact the longer it takes.
    package static let batch: Int = 256
    /// How long a cluster may not answer before its leases count as unknown.
    private static let freshness: Duration = .seconds(15)

    package var orders: LeaseOrders
    private let start: Timestamp
    /// The orders at the start.
    private let first: LeaseOrders
    private var leases: [Int64: MovedLease] = [:]
    /// The leases of the serving cluster; nil until it has answered.
    private var served: Set<Int64>?
    private var movedCount: Int64?
    private var formerList: (time: Timestamp, term: UInt64)?
    private var ended: Set<Int64> = []

    package init(_ orders: LeaseOrders, at now: Timestamp) { (self.orders, first, start) = (orders, orders, now) }

    /// Whether no lease needs a call, so that only new leases of the former cluster are of interest.
    package func isIdle(at now: Timestamp) -> Bool {
        served != nil && !orders.isArriving(at: now) && leases.values.allSatisfy { $0.nextLook == nil }
    }

    /// The time between two lists of a cluster's leases.
    package var listInterval: Duration { .seconds(1) + min(.seconds(9), .milliseconds((served?.count ?? 0) / 2)) }

    // MARK: The serving cluster

    package func needsServingList(at now: Timestamp) -> Bool { !isIdle(at: now) || !orders.isWhole }

    /// Takes the leases of the serving cluster; `copied` leaves out those that it had before the migration.
    package mutating func takeServing(_ ids: Set<Int64>, copied: Set<Int64>, at now: Timestamp) {
        if served == nil {
            movedCount = Int64(copied.count)
            // Until the former cluster answers, any of them may be held there. A lost one was given up with its holders.
            let mayBeHeld: Bool = formerList == nil && !first.wasQuiet && !orders.isLossy
            for id in copied where leases[id] == nil && (mayBeHeld || orders.isArriving(at: now)) {
                leases[id] = MovedLease(at: now, hasMoved: true, isHeld: mayBeHeld)
                leases[id]?.nextLook = nil
            }
        }
        served = ids
        for id in Array(leases.keys) {
            guard ids.contains(id) else {
                noteMissing(id, at: now)
                continue
            }
            leases[id]?.hasMoved = true
            leases[id]?.missingSince = nil
        }
    }

    /// The leases to renew at the serving cluster, the one that ends first at the front.
    package func dueCarriage(at now: Timestamp) -> [Int64] {
        let arrivalEnd: Timestamp = orders.arrivalEnd ?? now + MovedLease.patience
        return leases.filter {
            isCarried($0.key, $0.value, at: now) && $0.value.needsCarriage(until: arrivalEnd, at: now)
        }
        .map { ($0.value.carriage.map { $0.time + $0.life } ?? start, $0.key) }.sorted(by: <).map(\.1)
    }

    /// Takes the time to live of the leases that were renewed; the others of `ids` have ended.
    package mutating func takeCarriage(of ids: [Int64], _ lives: [Int64: Duration], during span: ClosedRange<Timestamp>)
    {
        for id in ids {
            if let life = lives[id] {
                leases[id]?.carriage = (span.lowerBound, life)
            } else {
                noteMissing(id, at: span.upperBound)
            }
        }
    }

    /// How long a member may be silent before the next one renews these leases.
    package func silence(for ids: [Int64]) -> Duration {
        let shortest: Duration? = ids.compactMap { leases[$0]?.carriage?.life ?? leases[$0]?.granted }.min()
        return shortest.map { min($0 / 2, .seconds(8)) } ?? .seconds(3)
    }

    private func isCarried(_ id: Int64, _ lease: MovedLease, at now: Timestamp) -> Bool {
        served?.contains(id) == true && (orders.isArriving(at: now) || lease.isPromised(at: now))
    }

    private mutating func noteMissing(_ id: Int64, at now: Timestamp) {
        served?.remove(id)
        guard let lease = leases[id], lease.missingSince == nil else { return }
        leases[id]?.missingSince = now
        // A lease that goes before its time was revoked by its holder.
        if let (time, life) = lease.carriage, time + life <= now,
            orders.isArriving(at: time + life) || lease.hasKnownHolder
        {
            ended.insert(id)
        }
    }

    // MARK: The former cluster

    /// Takes the leases of the former cluster, and its raft term.
    package mutating func takeFormer(_ ids: Set<Int64>, term: UInt64, at now: Timestamp) {
        guard orders.isWhole || served != nil else { return }
        let isFirst: Bool = formerList == nil
        // On the way back, later leases are copies of those of the serving cluster.
        for id in ids where isFirst || orders.keeping != .all && leases[id] == nil {
            guard orders.isWhole || served?.contains(id) == true else { continue }
            // After a restart, a cluster that stays in use also has leases from after the move.
            let mayBeNew: Bool =
                first.arrivalEnd != nil && first.isFormerInUse && served?.contains(id) != true
                && !first.renewed.contains(id)
            leases[id, default: MovedLease(at: now, hasMoved: isFirst && !mayBeNew, isHeld: false)].isHeld =
                !isFirst || !first.wasQuiet
        }
        for id in Array(leases.keys) {
            if ids.contains(id) {
                // A new leader revives the leases that expired under a freeze.
                if formerList?.term != term { leases[id]?.nextLook = now }
                if served?.contains(id) == false { noteMissing(id, at: now) }
            } else if orders.isArriving(at: now) {
                leases[id]?.noteEnd()
            } else {
                leases[id] = nil
            }
        }
        formerList = (now, term)
    }

    /// The leases to read at the former cluster.
    package func dueLooks(at now: Timestamp) -> [Int64] {
        leases.compactMap { id, lease -> (Timestamp, Int64)? in
            guard let time = lease.nextLook, time <= now, isWatched(lease, at: now) else { return nil }
            return (time, id)
        }.sorted(by: <).prefix(Self.batch).map(\.1)
    }

    /// Takes what the former cluster has answered about `ids`.
    package mutating func takeLooks(
        at ids: [Int64], _ readings: [Int64: LeaseReading], during span: ClosedRange<Timestamp>
    ) {
        for id in ids {
            guard var lease = leases[id] else { continue }
            if orders.keeping == .all, lease.claimEnd ?? start <= span.upperBound { lease.latestEnd = nil }
            lease.take(readings[id], during: span, isKept: orders.keeping != .nothing)
            leases[id] = lease
            let isLeftBehind: Bool =
                first.isLossy && first.arrivalEnd == nil && orders.isArriving(at: lease.firstSeen)
                && lease.hasMoved && lease.isHeld && lease.missingSince != nil && lease.carriage == nil
            if lease.isSplit || isLeftBehind { ended.insert(id) }
        }
        noteOutage()
    }

    /// Counts the leases of known holders that ended at the serving cluster while no controller carried them.
    private mutating func noteOutage() {
        for id in first.renewed {
            if let lease = leases[id], lease.missingSince != nil, lease.carriage == nil, lease.earliestEnd != nil {
                ended.insert(id)
            }
        }
    }

    /// The leases to renew at the former cluster after reading some; `ifSucceeded` only if the serving one has a key of them.
    ///
    /// A watched lease is renewed late and just after a look, so that the renewals of its holder stay visible.
    package func dueKeeping(afterLooksAt looked: [Int64], at now: Timestamp) -> (ids: [Int64], ifSucceeded: [Int64]) {
        guard orders.keeping != .nothing else { return ([], []) }
        let fresh: Set<Int64> = Set(looked)
        var due: (ids: [Int64], ifSucceeded: [Int64]) = ([], [])
        for (id, lease) in leases {
            guard let end = lease.earliestEnd, let life = lease.granted,
                isWatched(lease, at: now) ? fresh.contains(id) && end - now <= life / 2 : end - now <= life * 3 / 4
            else { continue }
            if orders.keeping == .all || lease.hasMoved && lease.missingSince == nil {
                due.ids.append(id)
            } else if orders.keeping == .succeeded, lease.hasMoved {
                due.ifSucceeded.append(id)
            }
        }
        return (due.ids.sorted(), due.ifSucceeded.sorted())
    }

    /// Takes the time to live of the leases that were renewed; the result for the others of `ids` is unknown.
    package mutating func takeKeeping(of ids: [Int64], _ lives: [Int64: Duration], during span: ClosedRange<Timestamp>)
    {
        for id in ids {
            guard let lease = leases[id], let life = lives[id] else {
                leases[id]?.latestEnd = nil
                continue
            }
            let isWatched: Bool = lease.latestEnd != nil && isWatched(lease, at: span.lowerBound)
            leases[id]?.noteKeeping(for: life, during: span, isWatched: isWatched)
        }
    }

    /// Until when the other jobs of a way back must not renew each lease at the former cluster; call it before the looks.
    package mutating func claims(at now: Timestamp) -> [Int64: Timestamp] {
        guard orders.keeping == .all else { return [:] }
        var claims: [Int64: Timestamp] = [:]
        for (id, lease) in leases where lease.nextLook != nil {
            if isWatched(lease, at: now) {
                claims[id] = lease.claimEnd ?? now + .milliseconds(500)
            } else {
                leases[id]?.latestEnd = nil
            }
        }
        return claims
    }

    /// The lease of a holder that has arrived is only renewed, which costs far less than reading it.
    private func isWatched(_ lease: MovedLease, at now: Timestamp) -> Bool {
        lease.isHeld || lease.missingSince != nil || lease.earliestEnd ?? now <= now || orders.isArriving(at: now)
            || orders.keeping == .nothing || lease.carriage.map { now < $0.time + $0.life } ?? false
    }

    // MARK: Figures

    /// Whether a known holder still counts after a restart, before its next renewal or the serving cluster's answer.
    private func isAwaited(_ id: Int64, _ lease: MovedLease, at now: Timestamp) -> Bool {
        guard lease.hasMoved, lease.missingSince == nil, lease.isPromised(at: now) else { return false }
        return lease.isRenewed(at: now) || first.renewed.contains(id) && now - start < (lease.granted ?? .zero) / 2
    }

    package func report(at now: Timestamp) -> LeaseReport {
        let carriedByID: [Int64: MovedLease] = leases.filter { isCarried($0.key, $0.value, at: now) }
        let carried: [MovedLease] = Array(carriedByID.values)
        let renewed: [MovedLease] = leases.values.filter { $0.isRenewed(at: now) }
        // A source that stays in use grants new leases all the time.
        let isUndecided: Bool = now - start < MovedLease.patience && carried.contains { $0.isUndecided(at: now) }
        var report: LeaseReport = LeaseReport(serving: orders.serving, moved: movedCount)
        report.carried = served.map { _ in Int64(carried.count) }
        report.carriedIDs = Set(carriedByID.keys)
        report.hearsFormer = now - (formerList?.time ?? start) < Self.freshness
        if formerList != nil, report.hearsFormer,
            !renewed.isEmpty || !isUndecided
        {
            report.renewed = Int64(renewed.count)
        }
        report.renewedIDs = Array(leases.filter { $0.value.isRenewed(at: now) }.keys.sorted().prefix(100))
        report.split = Int64(renewed.count(where: \.isSplit))
        report.ended = max(Int64(ended.count), (first.expected ?? 0) - (movedCount ?? .max))
        report.isNeeded =
            served == nil && !first.wasQuiet && now - start < Self.freshness
            || isUndecided || leases.contains { isAwaited($0.key, $0.value, at: now) }
            || carried.contains {
                $0.isRenewed(at: now) || $0.isShort && orders.isArriving(at: now)
            }
        return report
    }
}

/// The figures of a ``LeaseLedger``; nil stands for unknown.
package struct LeaseReport: Sendable, Equatable {
    /// The name of the serving cluster.
    package var serving: String
    /// How many leases it had at the first look.
    var moved: Int64?
    var carried: Int64?
    /// The leases whose renewals at the serving cluster may be those of the controller.
    package var carriedIDs: Set<Int64> = []
    var hearsFormer: Bool = true
    /// How many leases clients renew at the former cluster.
    var renewed: Int64?
    /// The first of those.
    var renewedIDs: [Int64] = []
    /// How many of those the serving cluster lacks.
    var split: Int64 = 0
    var ended: Int64 = 0
    /// Whether a holder may lose its lease if the controller stops carrying now.
    var isNeeded: Bool = false
}
