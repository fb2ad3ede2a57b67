import ControllerRuntime
import Etcd
import Model
import Plans
import Replication
import Store
import Synchronization
import Transport

/// Makes the calls of a ``LeaseLedger``, from the move until the migration is deleted.
///
/// It finds the members again after an error or a change of TLS.
/// ``JobRenewals`` would replace it when the destination begins to serve,
/// and its login would then wait behind those of all clients.
struct LeaseBridgeJob: MigrationJob {
    let work: MigrationWork

    /// Whether a member has turned TLS on or off since it was reached at one of these URLs.
    ///
    /// It still answers there, but the change does not end while such a client is connected.
    static func usesOldWay(_ urls: [String], to cluster: EtcdCluster) -> Bool {
        cluster.status.members.contains { urls.contains(MemberStatus.otherScheme(of: $0.endpoint)) }
    }

    func run() async throws -> MigrationResult {
        let (source, destination): (LeaseWay, LeaseWay) = (
            LeaseWay(work, isSource: true), LeaseWay(work, isSource: false)
        )
        return try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            for way in [source, destination] { group.addTask { try await way.keepOpen() } }
            while true {
                if let orders = try await work.leaseOrders() {
                    let isBack: Bool = orders.serving == migration.spec.sourceRef.name
                    try await LeaseBridge(
                        work, orders, from: isBack ? destination : source, to: isBack ? source : destination
                    ).run()
                }
                try await clock.sleep(for: .milliseconds(50))
            }
        }
    }
}

/// The way to the leases of one cluster; calls keep using the last members while new ones are looked for.
private final class LeaseWay: Sendable {
    private let work: MigrationWork
    private let isSource: Bool
    private let state: Mutex<(leases: ClusterLeases?, hasFailed: Bool)> = Mutex((nil, true))

    init(_ work: MigrationWork, isSource: Bool) { (self.work, self.isSource) = (work, isSource) }

    var isFound: Bool { state.withLock { $0.leases != nil } }

    func keepOpen() async throws {
        let copy: CopyState? = !isSource && work.migration.spec.method == .copy ? CopyState(work.copyName) : nil
        var (failures, urls): (Int, [String]) = (0, [])
        for round in 1... {
            let isOutdated: Bool = round.isMultiple(of: 20) ? await usesOldWay(urls) : false
            if isOutdated || state.withLock({ $0.hasFailed }) {
                let end: MigrationEnd? = try? await (isSource ? work.source() : work.destination())
                if let end { state.withLock { $0 = (ClusterLeases(end.endpoints, copy: copy), false) } }
                urls = end?.members.map(\.client.endpoint.url) ?? urls
                failures = end == nil ? failures + 1 : 0
            }
            try await work.clock.sleep(for: failures < 120 ? .milliseconds(500) : .seconds(3))
        }
    }

    private func usesOldWay(_ urls: [String]) async -> Bool {
        let record: EtcdCluster? =
            try? await
            (isSource ? work.ends.sourceRecord(of: work.migration) : work.ends.destinationRecord(of: work.migration))
        return record.map { LeaseBridgeJob.usesOldWay(urls, to: $0) } ?? false
    }

    /// Returns nil without an answer; the status then shows the leases as unknown.
    func ask<Answer>(_ call: (ClusterLeases) async throws -> Answer) async -> Answer? {
        guard let leases = state.withLock({ $0.leases }) else { return nil }
        let answer: Answer? = try? await call(leases)
        if answer == nil { state.withLock { $0.hasFailed = true } }
        return answer
    }
}

/// The tasks of one move; a silent cluster delays only those that ask it.
private final class LeaseBridge: Sendable {
    private let work: MigrationWork
    private let former: LeaseWay
    private let serving: LeaseWay
    private let start: (time: Timestamp, instant: ContinuousClock.Instant)
    private let ledger: Mutex<LeaseLedger>

    init(_ work: MigrationWork, _ orders: LeaseOrders, from former: LeaseWay, to serving: LeaseWay) {
        (self.work, self.former, self.serving) = (work, former, serving)
        start = (work.clock.now, work.clock.instant)
        ledger = Mutex(LeaseLedger(orders, at: work.clock.now))
    }

    /// The time of day, without its jumps.
    private var now: Timestamp { start.time + (work.clock.instant - start.instant) }

    /// Runs until the record names another move, or none.
    func run() async throws {
        defer {
            work.board.note(leases: nil, of: work.migration)
            claim([:])
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await self.followRecord() }
            group.addTask { try await self.listServing() }
            group.addTask { try await self.listFormer() }
            group.addTask { try await self.carry() }
            group.addTask { try await self.watchAndKeep() }
            try await group.next()
        }
    }

    private func followRecord() async throws {
        while true {
            work.board.note(leases: ledger.withLock { $0.report(at: now) }, of: work.migration)
            try await work.clock.sleep(for: ledger.withLock { $0.isIdle(at: now) } ? .seconds(2) : .milliseconds(500))
            do {
                guard let orders = try await work.leaseOrders(),
                    orders.serving == ledger.withLock({ $0.orders.serving })
                else { return }
                ledger.withLock { $0.orders = orders }
            } catch {
                // The last orders hold while the store fails.
            }
        }
    }

    private func listServing() async throws {
        while true {
            while !serving.isFound { try await pause() }
            if ledger.withLock({ $0.needsServingList(at: now) }), let list = await serving.ask({ try await $0.list() })
            {
                ledger.withLock { $0.takeServing(list.ids, copied: list.copied, at: now) }
            }
            try await work.clock.sleep(for: ledger.withLock { $0.listInterval })
        }
    }

    private func listFormer() async throws {
        while true {
            let isFound: Bool = former.isFound
            if ledger.withLock({ $0.orders.isFormerGone }) {
                ledger.withLock { $0.takeFormer([], term: 0, at: now) }
            } else if let list = await former.ask({ try await $0.list() }) {
                ledger.withLock { $0.takeFormer(list.copied, term: list.term, at: now) }
            }
            if isFound {
                try await work.clock.sleep(for: ledger.withLock { $0.listInterval })
            } else {
                try await pause()
            }
        }
    }

    private func carry() async throws {
        while true {
            let asked: Timestamp = now
            let ids: [Int64] = ledger.withLock { $0.dueCarriage(at: asked) }
            if let lives = await renew(ids, at: serving) {
                ledger.withLock { $0.takeCarriage(of: ids, lives, during: asked...now) }
            }
            try await pause()
        }
    }

    private func watchAndKeep() async throws {
        while true {
            claim(ledger.withLock { $0.claims(at: now) })
            let asked: Timestamp = now
            let ids: [Int64] = ledger.withLock { $0.dueLooks(at: asked) }
            guard let found = await former.ask({ try await $0.read(ids) }) else {
                try await work.clock.sleep(for: .milliseconds(500))
                continue
            }
            let readings: [Int64: LeaseReading] = found.mapValues(LeaseReading.init)
            ledger.withLock { $0.takeLooks(at: ids, readings, during: asked...now) }
            let due: (ids: [Int64], ifSucceeded: [Int64]) = ledger.withLock {
                $0.dueKeeping(afterLooksAt: ids, at: now)
            }
            await keep(due.ids)
            if !due.ifSucceeded.isEmpty,
                let keys = await former.ask({ try await $0.read(due.ifSucceeded, includesKeys: true) })
            {
                await keep(await serving.ask { try await $0.withPresentKeys(among: keys) } ?? due.ifSucceeded)
            }
            if ids.count < LeaseLedger.batch { try await pause() }
        }
    }

    private func keep(_ ids: [Int64]) async {
        let asked: Timestamp = now
        let lives: [Int64: Duration] = await renew(ids, at: former) ?? [:]
        ledger.withLock { $0.takeKeeping(of: ids, lives, during: asked...now) }
        claim(ledger.withLock { $0.claims(at: now) })
    }

    private func renew(_ ids: [Int64], at way: LeaseWay) async -> [Int64: Duration]? {
        guard !ids.isEmpty else { return nil }
        let silence: Duration = ledger.withLock { $0.silence(for: ids) }
        return await way.ask { try await $0.renew(ids, silence: silence) }
    }

    private func claim(_ ends: [Int64: Timestamp]) {
        guard work.migration.spec.keepsWayBack else { return }
        work.claims.replace(with: ends.mapValues { start.instant + ($0 - start.time) })
    }

    private func pause() async throws {
        try await work.clock.sleep(for: ledger.withLock { $0.isIdle(at: now) } ? .seconds(1) : .milliseconds(150))
    }
}

extension MigrationWork {
    /// The orders of the record as it is stored now.
    fileprivate func leaseOrders() async throws -> LeaseOrders? {
        guard let stored = try await storedMigration(), let leases = stored.status.leases else { return nil }
        let namespace: String = stored.metadata.namespace
        return LeaseOrders(
            stored, among: try await ends.store.list(EtcdMigration.self, in: namespace),
            former: try await ends.store.find(EtcdCluster.self, named: leases.from, in: namespace), at: clock.now)
    }
}
