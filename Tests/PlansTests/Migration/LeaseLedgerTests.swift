import Model
import Testing

@testable import Plans

/// The rule for the leases of a move, with one lease of 10 seconds and an arrival time of 30.
struct LeaseLedgerTests {
    private static let start = Timestamp(secondsSinceEpoch: 1_800_000_000)

    private struct Move {
        var orders = LeaseOrders()
        /// The seconds in which a client renews the lease at each cluster.
        var (atFormer, atServing) = (0..<0, 0..<0)
        /// The seconds in which the controller reaches no cluster, or not the former one.
        var (outage, partition) = (0..<0, 0..<0)
        /// The seconds in which it does not reach the serving one.
        var blockade = 0..<0
        var election: Int?
        var hasSuccessor = false
        /// When the lease ends at each cluster, in quarters of a second.
        var (formerEnd, servingEnd) = (40, 40)

        mutating func run(seconds: Int) -> LeaseReport {
            var (ledger, term, now) = (LeaseLedger(orders, at: start), UInt64(1), start)
            ledger.orders.arrivalEnd = start + .seconds(30)
            for tick in 0..<seconds * 4 {
                now = start + .milliseconds(250 * tick)
                func renew(_ end: inout Int, if isAsked: Bool) -> [Int64: Duration] {
                    guard isAsked, end > tick else { return [:] }
                    end = tick + 40
                    return [1: .seconds(10)]
                }
                if election.map({ $0 * 4 }) == tick { (term, formerEnd) = (2, tick + 44) }
                _ = renew(&formerEnd, if: tick % 13 == 0 && atFormer.contains(tick / 4))
                _ = renew(&servingEnd, if: tick % 13 == 0 && atServing.contains(tick / 4))
                guard !outage.contains(tick / 4) else { continue }
                if !blockade.contains(tick / 4) {
                    let served: Set<Int64> = servingEnd > tick ? [1] : []
                    ledger.takeServing(served, copied: served, at: now)
                    let carried = ledger.dueCarriage(at: now)
                    ledger.takeCarriage(of: carried, renew(&servingEnd, if: carried == [1]), during: now...now)
                }
                guard !partition.contains(tick / 4) else { continue }
                ledger.takeFormer([1], term: term, at: now)
                let looked = ledger.dueLooks(at: now)
                let reading = LeaseReading(
                    granted: .seconds(10), remaining: .seconds((formerEnd - tick) / 4), term: term)
                ledger.takeLooks(at: looked, [1: reading], during: now...now)
                let due = ledger.dueKeeping(afterLooksAt: looked, at: now)
                let kept = due.ids + (hasSuccessor ? due.ifSucceeded : [])
                ledger.takeKeeping(of: kept, renew(&formerEnd, if: kept == [1]), during: now...now)
            }
            return ledger.report(at: now)
        }
    }

    @Test(
        "A lease is carried for its holder at the source, and ends after the last renewal and the arrival time",
        arguments: [LeaseOrders.Keeping.nothing, .served, .succeeded, .all],
        [(0, 30...41), (100, 107...130), (200, 205...210)])
    func carried(keeping: LeaseOrders.Keeping, renewals: (until: Int, end: ClosedRange<Int>)) {
        var move = Move()
        (move.orders.keeping, move.atFormer) = (keeping, 0..<renewals.until)
        let (report, isHeld) = (move.run(seconds: 200), renewals.until == 200)
        #expect(renewals.end.contains(move.servingEnd / 4))
        #expect(report.renewed == (isHeld ? 1 : 0) && report.isNeeded == isHeld && report.ended == 0)
    }

    @Test(
        "A lock does not become free at the source while it is held at the destination",
        arguments: [
            (LeaseOrders.Keeping.served, true, false, true), (.nothing, true, false, false),
            (.served, false, true, false),
            (.succeeded, false, true, true), (.succeeded, false, false, false), (.all, false, false, true),
        ])
    func kept(keeping: LeaseOrders.Keeping, isRenewed: Bool, hasSuccessor: Bool, lives: Bool) {
        var move = Move()
        (move.orders.keeping, move.atServing, move.hasSuccessor) = (keeping, isRenewed ? 25..<200 : 0..<0, hasSuccessor)
        let report = move.run(seconds: 200)
        #expect((move.formerEnd > 800) == lives && (move.servingEnd > 800) == isRenewed)
        #expect(report.renewed == 0 && report.carried == 0 && report.ended == 0)
    }

    @Test(
        "A lease that ends while the controller is away or cut off is reported",
        arguments: [(50..<56, 0..<0, 0), (50..<65, 0..<0, 1), (0..<0, 50..<80, 0), (0..<0, 50..<150, 1)]
            as [(Range<Int>, Range<Int>, Int64)])
    func ended(outage: Range<Int>, partition: Range<Int>, ended: Int64) {
        var move = Move()
        (move.atFormer, move.outage, move.partition) = (0..<200, outage, partition)
        let report = move.run(seconds: 200)
        #expect(report.ended == ended && report.split == ended && (move.servingEnd > 800) == (ended == 0))
        #expect(LeaseStep.condition(MigrationLeases(), report, at: Self.start).reason == "LeasesSplit" || ended == 0)
    }

    @Test(
        "A lease that ends at an unreachable destination is reported, also if its holder has left the source since",
        arguments: [LeaseOrders.Keeping.served, .all],
        [
            (50..<54, 200, "RenewedAtSource"), (50..<61, 200, "LeasesSplit"), (50..<61, 60, "LeasesEnded"),
            (15..<26, 25, "LeasesEnded"),
        ] as [(Range<Int>, Int, String)])
    func unreachableDestination(keeping: LeaseOrders.Keeping, row: (blockade: Range<Int>, held: Int, reason: String)) {
        var (move, leases) = (Move(), MigrationLeases())
        (move.orders.keeping, move.atFormer, move.blockade) = (keeping, 0..<row.held, row.blockade)
        let report = move.run(seconds: 200)
        (leases.ended, leases.renewedAtSource) = (report.ended, report.renewed)
        #expect(LeaseStep.condition(leases, report, at: Self.start).reason == row.reason)
    }

    @Test(
        "A holder's lease that ends behind a lasting partition is counted, and a new lease of a released source is not")
    func unseenEnds() {
        var (cut, released) = (Move(), Move())
        (cut.atFormer, cut.partition) = (0..<200, 50..<200)
        #expect(cut.run(seconds: 200).ended == 1)
        (released.orders.arrivalEnd, released.orders.isFormerInUse, released.servingEnd, released.atFormer) = (
            Self.start, true, 0, 0..<60
        )
        #expect(released.run(seconds: 60).ended == 0)
    }

    @Test("A silent source has no count, an election is no renewal, and a move with loss counts what it leaves behind")
    func figures() {
        var (silent, elected, lossy) = (Move(), Move(), Move())
        (silent.partition, elected.election, lossy.orders.isLossy, lossy.servingEnd) = (20..<200, 43, true, 0)
        #expect(silent.run(seconds: 100).renewed == nil)
        #expect(elected.run(seconds: 50) == LeaseReport(serving: "", moved: 1, carried: 0, renewed: 0))
        #expect(lossy.run(seconds: 20).ended == 1)
    }

    @Test(
        "A new controller reports the lease of a known holder that has ended only at the destination",
        arguments: [([1], 0, 40, 1), ([], 0, 40, 0), ([1], 40, 40, 0), ([1], 0, -8, 0)] as [([Int64], Int, Int, Int64)])
    func restart(known: [Int64], servingEnd: Int, formerEnd: Int, ended: Int64) {
        var move = Move()
        (move.orders.renewed, move.servingEnd, move.formerEnd) = (known, servingEnd, formerEnd)
        #expect(move.run(seconds: 1).ended == ended)
    }

    @Test(arguments: [(0, true, 0), (300, false, 30), (300, true, 105), (100_000, true, 300)] as [(Int64, Bool, Int)])
    func arrivalTime(leases: Int64, hasUsers: Bool, seconds: Int) {
        #expect(LeaseStep.arrivalTime(leases: leases, hasUsers: hasUsers) == .seconds(seconds))
    }
}
