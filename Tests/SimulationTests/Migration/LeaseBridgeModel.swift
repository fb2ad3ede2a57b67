import Model

@testable import Plans

/// The leases of one cluster, and the one lock that they can hold.
struct Lessor {
    static let timeToLive = Duration.seconds(20)

    var ends: [Int64: Timestamp] = [:]
    var owner: Int64?

    /// Returns the leases that were renewed; a frozen cluster does this too.
    @discardableResult
    mutating func renew(_ ids: [Int64], at now: Timestamp) -> [Int64: Duration] {
        let alive = ids.filter { ends[$0] ?? now > now }
        for id in alive { ends[id] = now + Self.timeToLive }
        return alive.reduce(into: [:]) { $0[$1] = Self.timeToLive }
    }

    mutating func expire(at now: Timestamp) {
        ends = ends.filter { $0.value > now }
        if let id = owner, ends[id] == nil { owner = nil }
    }
}

/// Makes the calls of the real ``LeaseLedger`` in the world, like `LeaseBridgeJob`.
final class LeaseBridgeModel {
    private let work: MigrationWork
    private var ledger: LeaseLedger?

    init(_ work: MigrationWork) { self.work = work }

    var job: MigrationJob {
        MigrationJob(proceed: proceed) { (self.work.jobs.leases, self.work.jobs.claims) = (nil, [:]) }
    }

    private func proceed() -> MigrationResult? {
        let (store, model, now) = (work.controller.store, work.model, work.life.now)
        guard model.bridgesLeases, let stored = store.migrations[work.migration.metadata.name],
            let move = stored.status.leases,
            let orders = LeaseOrders(stored, among: store.migrations.all, former: store.clusters[move.from], at: now)
        else { return nil }
        var ledger =
            self.ledger.flatMap { $0.orders.serving == orders.serving ? $0 : nil } ?? LeaseLedger(orders, at: now)
        ledger.orders = orders
        var (former, serving) = (model.lessors[move.from] ?? Lessor(), model.lessors[move.to] ?? Lessor())
        if (try? MigrationEnd(store.clusters[move.to], work.controller)) != nil {
            ledger.takeServing(Set(serving.ends.keys), copied: Set(serving.ends.keys), at: now)
            let ids = ledger.dueCarriage(at: now)
            ledger.takeCarriage(of: ids, serving.renew(ids, at: now), during: now...now)
        }
        if orders.isFormerGone {
            ledger.takeFormer([], term: 0, at: now)
        } else if let term = (try? MigrationEnd(store.clusters[move.from], work.controller))?.raft.term {
            ledger.takeFormer(Set(former.ends.keys), term: term, at: now)
            let looked = ledger.dueLooks(at: now)
            let readings = former.ends.mapValues {
                LeaseReading(granted: Lessor.timeToLive, remaining: .seconds(($0 - now).components.seconds), term: term)
            }
            ledger.takeLooks(at: looked, readings, during: now...now)
            let due = ledger.dueKeeping(afterLooksAt: looked, at: now)
            let ids = due.ids + due.ifSucceeded.filter { former.owner == $0 && serving.owner != nil }
            ledger.takeKeeping(of: ids, former.renew(ids, at: now), during: now...now)
        }
        (model.lessors[move.from], model.lessors[move.to]) = (former, serving)
        (work.jobs.claims, work.jobs.leases) = (ledger.claims(at: now), ledger.report(at: now))
        self.ledger = ledger
        return nil
    }
}
