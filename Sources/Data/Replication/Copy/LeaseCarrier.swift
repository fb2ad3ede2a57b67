internal import Etcd
import Synchronization

/// Copies leases to the destination and renews them there as long as they exist at the source.
///
/// A lease keeps its ID if the ID is free at the destination. Otherwise it gets another ID. For each copied lease the
/// destination has a key that is attached to it (`CopyState.lease`). The key shows the next process and a comparison
/// which leases belong to the copy, and it disappears with the lease.
///
/// A lease that ended at the source is no longer renewed. The source already deleted its keys. When the lease expires
/// at the destination, the same keys are deleted there, or later changes correct them.
final class LeaseCarrier: Sendable {
    /// The state of a copied lease.
    struct Lease: Sendable, Hashable {
        /// The ID of the lease at the destination.
        var target: Int64
        /// The time to live after a renewal.
        var timeToLive: Duration
        /// When the lease must be renewed.
        var renewal: ContinuousClock.Instant
        /// When the lease expires at the destination if it is not renewed.
        var expiry: ContinuousClock.Instant
        /// Whether the lease ended at the source.
        var isEnding = false
    }

    /// The time to live of a lease that ended at the source before its time to live could be read.
    static let fallback = Duration.seconds(60)

    private let source: ReadOnlySource
    private let destination: CopyDestination
    /// Whether leases without keys are copied as well.
    ///
    /// This is false if only some keys are selected.
    private let bringsAll: Bool
    private let leases = Mutex<[Int64: Lease]>([:])
    /// Leases of the source that were no longer renewed and have expired at the destination.
    private let ended = Mutex<Set<Int64>>([])

    init(from source: ReadOnlySource, to destination: CopyDestination, bringsAll: Bool) {
        self.source = source
        self.destination = destination
        self.bringsAll = bringsAll
    }

    /// Loads the leases that earlier processes copied.
    func load() async throws(ReplicationError) {
        let markers = try await destination.perform { [state = destination.state] (client) throws(EtcdError) in
            try await client.range(RangeRequest(.prefix(state.leases))).keyValues
        }
        let now = ContinuousClock.now
        var found: [Int64: Lease] = [:]
        for marker in markers where marker.lease != 0 {
            guard let id = destination.state.lease(of: marker.key), let seconds = Int64(marker.valueText) else {
                continue
            }
            // The time of the last renewal is unknown, so the lease is renewed immediately.
            found[id] = Lease(
                target: marker.lease, timeToLive: .seconds(seconds), renewal: now, expiry: now + .seconds(seconds))
        }
        leases.withLock { [found] in $0 = found }
    }

    /// Whether a lease expired at the destination while it was not renewed, but still exists at the source.
    ///
    /// This is the case if the lease is missing although keys up to `revision` use it. If the check would take too
    /// long, the result is true.
    func hasLost(_ selection: KeySelection, upTo revision: Int64) async throws(ReplicationError) -> Bool {
        let alive = try await source.leases()
        let absent = leases.withLock { known in alive.filter { known[$0] == nil } }
        guard absent.count <= 500 else { return true }
        for id in absent {
            let keys = try await source.perform { (client) throws(EtcdError) in
                try await client.leaseTimeToLive(id, includesKeys: true)
            }.keys.filter { selection.target(of: $0) != nil }
            guard keys.count <= 100 else { return true }
            for key in keys {
                let found = try await source.perform { (client) throws(EtcdError) in try await client.get(key) }
                if let found, found.modRevision <= revision { return true }
            }
        }
        return false
    }

    /// Copies the leases that are missing at the destination.
    ///
    /// Returns the IDs of all leases at the destination.
    func bring(_ ids: Set<Int64>) async throws -> [Int64: Int64] {
        let ids = ids.filter { $0 != 0 }
        guard !ids.isEmpty else { return [:] }
        let missing = leases.withLock { known in ids.filter { known[$0] == nil } }
        if !missing.isEmpty { try await bringMissing(missing) }
        return leases.withLock { known in
            Dictionary(uniqueKeysWithValues: ids.compactMap { id in known[id].map { (id, $0.target) } })
        }
    }

    private func bringMissing(_ missing: Set<Int64>) async throws {
        try await withThrowingTaskGroup(of: (Int64, Lease).self) { group in
            var waiting = missing.sorted()[...]
            for _ in 0..<64 { if let id = waiting.popFirst() { group.addTask { (id, try await self.carry(id)) } } }
            while let (id, lease) = try await group.next() {
                leases.withLock { $0[id] = lease }
                if let id = waiting.popFirst() { group.addTask { (id, try await self.carry(id)) } }
            }
        }
    }

    /// Creates missing leases at the destination again, after a write failed because a lease was missing.
    ///
    /// - Throws: `CopyInterruption.leasesLost` if one of them still exists at the source, because its keys may have
    ///   been deleted.
    func restore(_ targets: Set<Int64>) async throws {
        let alive = Set(try await source.leases())
        for (id, lease) in leases.withLock({ $0 }) where targets.contains(lease.target) {
            let status = try await destination.perform { (client) throws(EtcdError) in
                try await client.leaseTimeToLive(lease.target)
            }
            guard !status.exists else { continue }
            if alive.contains(id) {
                leases.withLock { $0[id] = nil }
                throw CopyInterruption.leasesLost
            }
            _ = try await grant(lease.target, lease.timeToLive)
            try await mark(id, lease.target, lease.timeToLive)
            leases.withLock { $0[id]?.expiry = .now + lease.timeToLive }
        }
    }

    /// Renews leases until it is cancelled.
    ///
    /// - Throws: `CopyInterruption.leasesLost` if a lease expired at the destination but still exists at the source.
    func keep() async throws {
        var nextRefresh = ContinuousClock.now
        while true {
            if ContinuousClock.now >= nextRefresh {
                nextRefresh = .now + .seconds(2)
                do {
                    try await refresh()
                } catch let error as ReplicationError where error.code == .unavailable {
                    // The source does not answer, so the last known state is used until it answers again.
                    nextRefresh = .now + .milliseconds(500)
                }
            }
            try await renew()
            try await Task.sleep(for: .milliseconds(300))
        }
    }

    /// Reads which leases exist at the source.
    private func refresh() async throws {
        guard bringsAll || leases.withLock({ !$0.isEmpty }) else { return }
        let alive = Set(try await source.leases())
        // A member that lagged far behind may have left out an existing lease.
        if ended.withLock({ !$0.isDisjoint(with: alive) }) { throw CopyInterruption.leasesLost }
        let now = ContinuousClock.now
        let over = leases.withLock { leases in
            for id in leases.keys { leases[id]?.isEnding = !alive.contains(id) }
            let over = leases.filter { $0.value.isEnding && $0.value.expiry + .seconds(10) < now }
            for id in over.keys { leases[id] = nil }
            return over.keys
        }
        ended.withLock { $0.formUnion(over) }
        if bringsAll { _ = try await bring(alive) }
    }

    private func renew() async throws {
        let now = ContinuousClock.now
        let due = leases.withLock { $0.filter { !$0.value.isEnding && $0.value.renewal <= now } }
        for part in due.sorted(by: { $0.key < $1.key }).chunks(of: 500) {
            let ids = part.map(\.value.target)
            // Without an answer the next call retries. The next answer shows whether a lease has expired.
            let shortest = part.map(\.value.timeToLive).min() ?? Self.fallback
            guard let lives = try await renewals(of: ids, silence: min(shortest / 4, .seconds(8))) else { return }
            var lost: [Int64] = []
            leases.withLock { leases in
                for (id, lease) in part {
                    guard let left = lives[lease.target] else {
                        lost.append(id)
                        continue
                    }
                    leases[id]?.expiry = now + left
                    leases[id]?.renewal = now + min(left, lease.timeToLive) / 3
                }
            }
            guard !lost.isEmpty else { continue }
            let alive = Set(try await source.leases())
            leases.withLock { leases in for id in lost { leases[id] = nil } }
            if lost.contains(where: alive.contains) { throw CopyInterruption.leasesLost }
        }
    }

    /// Renews leases of the destination.
    ///
    /// Returns their remaining time, without expired leases; nil if the destination does not answer.
    ///
    /// If a member sends nothing for longer than `silence`, the next member is tried.
    private func renewals(of ids: [Int64], silence: Duration) async throws -> [Int64: Duration]? {
        do {
            return try await destination.endpoints.perform(rounds: destination.rounds) { (client) throws(EtcdError) in
                try await client.leaseKeepAliveOnce(each: ids, silence: silence)
            }
        } catch {
            let failure = ReplicationError(error, CopyDestination.subject)
            guard failure.code == .unavailable else { throw failure }
            return nil
        }
    }

    /// Creates one lease at the destination, with the same ID if it is free.
    private func carry(_ id: Int64) async throws -> Lease {
        let timeToLive =
            try await source.perform { (client) throws(EtcdError) in try await client.grantedTimeToLive(of: id) }
            ?? Self.fallback
        let isFree = try await grant(id, timeToLive)
        var target = id
        if !isFree, !(try await isOurs(id)) {
            // The other task that copies leases may have been faster, and keys may already use the lease.
            if let known = leases.withLock({ $0[id] }) { return known }
            target = try await destination.perform { (client) throws(EtcdError) in
                try await client.leaseGrant(timeToLive: timeToLive).id
            }
        }
        try await mark(id, target, timeToLive)
        let now = ContinuousClock.now
        return Lease(
            target: target, timeToLive: timeToLive, renewal: isFree ? now + timeToLive / 3 : now,
            expiry: now + timeToLive)
    }

    /// Whether an existing lease was created by an interrupted process of this copy.
    ///
    /// Then only the key of `CopyState` is attached to it.
    private func isOurs(_ id: Int64) async throws(ReplicationError) -> Bool {
        let keys = try await destination.perform { (client) throws(EtcdError) in
            try await client.leaseTimeToLive(id, includesKeys: true)
        }.keys
        return keys.allSatisfy { $0 == destination.state.lease(id) }
    }

    /// Creates a lease.
    ///
    /// Returns false if its ID is in use.
    private func grant(_ id: Int64, _ timeToLive: Duration) async throws(ReplicationError) -> Bool {
        do {
            try await destination.endpoints.perform(rounds: destination.rounds) { (client) throws(EtcdError) in
                _ = try await client.leaseGrant(timeToLive: timeToLive, id: id)
            }
            return true
        } catch {
            if error.code == .leaseExists { return false }
            throw ReplicationError(doubtful: error, CopyDestination.subject)
        }
    }

    private func mark(_ id: Int64, _ target: Int64, _ timeToLive: Duration) async throws(ReplicationError) {
        let request = PutRequest(
            destination.state.lease(id), Array("\(timeToLive.components.seconds)".utf8), lease: .id(target))
        try await destination.perform { (client) throws(EtcdError) in
            _ = try await client.put(request, isIdempotent: true)
        }
    }
}

extension Array {
    /// The array in slices of at most `size` elements.
    fileprivate func chunks(of size: Int) -> [ArraySlice<Element>] {
        stride(from: 0, to: count, by: size).map { self[$0..<Swift.min($0 + size, count)] }
    }
}
