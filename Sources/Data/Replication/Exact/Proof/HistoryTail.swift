public import Archive
public import Etcd
import Synchronization
import Transport

/// Compares the changes of several members revision by revision, as their watches deliver them.
///
/// It covers what `HashKV` covers: the order of the changes, and of each the key, the value, both revisions, the version
/// and the lease. Unlike `HashKV`, it costs nothing for the data that was there before.
public final class HistoryTail: Sendable {
    /// A revision that not all members have delivered yet.
    private struct Pending {
        let digest: Int
        let member: Int
        var count: Int = 1
    }

    /// What a member has delivered for one revision.
    private struct Digest {
        let revision: Int64
        var hasher: Hasher = Hasher()
    }

    private struct State {
        var reached: [Int64]
        var watches: [Int: ChangeFeed] = [:]
        var pending: [Int64: Pending] = [:]
        var first: (revision: Int64, difference: ExactDifference)?
        var failure: ReplicationError?
        var leases: Set<Int64> = []
        var keys: Set<[UInt8]>?
        var addedKeys: Int64 = 0
    }

    private let members: [EtcdClient]
    private let cares: [MemberCare]
    private let base: Int64
    private let state: Mutex<State>

    /// Creates the comparison of all revisions after `base`.
    public init(_ members: [(client: EtcdClient, care: MemberCare)], after base: Int64) {
        (self.members, cares, self.base) = (members.map(\.client), members.map(\.care), base)
        state = Mutex(State(reached: members.map { _ in base }))
    }

    /// Compares while `body` runs.
    public func running<Result>(_ body: () async throws -> Result) async throws -> Result {
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            for index in members.indices { group.addTask { await self.follow(index) } }
            return try await body()
        }
    }

    /// Waits until all members have delivered a revision.
    ///
    /// - Throws: `ReplicationError` if a watch has failed, and with `unavailable` at the deadline; `CancellationError`.
    public func reach(_ revision: Int64, until deadline: ContinuousClock.Instant) async throws {
        while try !hasReached(revision, until: deadline) { try await Task.sleep(for: .milliseconds(1)) }
    }

    /// Waits until all members have delivered a revision, for as long as the last of them advances within `patience`.
    ///
    /// The time for a snapshot does not count.
    ///
    /// - Throws: the errors of `reach(_:until:)`.
    func catchUp(with revision: Int64, patience: Duration) async throws {
        var (reached, deadline): (Int64, ContinuousClock.Instant) = (base, .now + patience)
        while let slowest = state.withLock({ $0.reached.min() }), slowest < revision {
            let isCatchingUp: Bool = watches.contains(where: \.isCatchingUp)
            if slowest > reached || isCatchingUp { (reached, deadline) = (slowest, .now + patience) }
            if try !hasReached(revision, until: deadline) { try await Task.sleep(for: .milliseconds(1)) }
        }
    }

    private func hasReached(_ revision: Int64, until deadline: ContinuousClock.Instant) throws -> Bool {
        let (late, failure) = state.withLock { state in
            (members.indices.first { state.reached[$0] < revision }, state.failure)
        }
        guard let late else { return true }
        if let failure { throw failure }
        guard ContinuousClock.now < deadline else {
            throw ReplicationError(
                .unavailable, members[late].endpoint.url, "it has not reached revision \(revision) in time",
                remedy: "the comparison is retried")
        }
        return false
    }

    /// The first revision in which two members differ; nil if there is none so far.
    public var firstDifferentRevision: Int64? { state.withLock { $0.first?.revision } }

    /// The first difference; nil if there is none so far.
    var difference: ExactDifference? { state.withLock { $0.first?.difference } }

    /// Whether all members have confirmed their watches; a later watch gets its first changes up to 100 ms late.
    var isEstablished: Bool {
        let watches: [ChangeFeed] = watches
        return watches.count == members.count && watches.allSatisfy(\.isEstablished)
    }

    /// A feed holds its lock while it hands changes over, so it is asked only outside the lock of the state.
    private var watches: [ChangeFeed] { state.withLock { Array($0.watches.values) } }

    /// The number of keys that the first member has created, without those that it has deleted.
    var addedKeys: Int64 { state.withLock { $0.addedKeys } }

    /// The leases that the first member has given to keys since the last call.
    func takeLeases() -> Set<Int64> {
        state.withLock { state in
            defer { state.leases = [] }
            return state.leases
        }
    }

    /// Begins to collect the keys that change at the first member.
    func collectKeys() { state.withLock { $0.keys = [] } }

    /// The keys that have changed since `collectKeys`, which this call ends.
    func takeKeys() -> Set<[UInt8]> { state.withLock { $0.keys.take() ?? [] } }

    private func follow(_ member: Int) async {
        do {
            try await ChangeFeed.with(EtcdEndpoints(members[member]), after: base, care: cares[member]) { watch in
                state.withLock { $0.watches[member] = watch }
                while true {
                    // Changes that are taken at once need no copies in the backlog of the feed.
                    let reached: Int64 = state.withLock { $0.reached[member] }
                    let late: ChangeBatch = try await watch.next(after: reached, confirmedBy: { _ in }) {
                        self.take($0, of: member)
                        return true
                    }
                    take(late, of: member)
                }
            }
        } catch {
            let failure: ReplicationError = ReplicationError(ofFeed: error, members[member].endpoint.url)
            state.withLock { $0.failure = $0.failure ?? failure }
        }
    }

    private func take(_ batch: ChangeBatch, of member: Int) {
        var digests: [Digest] = []
        batch.forEachEvent { event in
            let pair = event.keyValue
            if digests.last?.revision != pair.modRevision { digests.append(Digest(revision: pair.modRevision)) }
            let last = digests.count - 1
            let sizes = [Int64(pair.key.count), event.kind == .put ? Int64(pair.value.count) : -1]
            for number in sizes + [pair.createRevision, pair.version, pair.lease] {
                digests[last].hasher.combine(number)
            }
            digests[last].hasher.combine(bytes: pair.key)
            digests[last].hasher.combine(bytes: pair.value)
        }
        state.withLock { state in
            for digest in digests { compare(digest, of: member, &state) }
            guard member == 0 else { return }
            batch.forEachEvent { event in
                let pair = event.keyValue
                state.addedKeys += event.kind == .delete ? -1 : pair.version == 1 ? 1 : 0
                if pair.lease != 0 { state.leases.insert(pair.lease) }
                state.keys?.insert([UInt8](pair.key))
            }
        }
    }

    private func compare(_ digest: Digest, of member: Int, _ state: inout State) {
        let (revision, value, url) = (digest.revision, digest.hasher.finalize(), members[member].endpoint.url)
        let expected = state.reached[member] + 1
        state.reached[member] = revision
        var found: (revision: Int64, difference: ExactDifference)?
        // Every revision of etcd has a change.
        if revision != expected { found = (expected, .skipped(member: url, revision: expected)) }
        if var pending = state.pending[revision] {
            if pending.digest != value, found == nil {
                found = (revision, .changes(revision, member: url, other: members[pending.member].endpoint.url))
            }
            pending.count += 1
            state.pending[revision] = pending.count < members.count ? pending : nil
        } else if members.count > 1 {
            state.pending[revision] = Pending(digest: value, member: member)
        }
        if let found, found.revision < state.first?.revision ?? .max { state.first = found }
    }
}
