import Etcd
import Synchronization
import Transport

/// Keeps the leases of a destination equal to those of its source.
///
/// It grants them before a key needs them, renews them and revokes them.
///
/// If a lease expired at the destination, this would create a revision that the source does not have, and that cannot
/// be corrected. Each lease is therefore renewed after at most a third of its time to live. A lease that the source
/// no longer has is revoked only when it has no keys, because that creates no revision. The keeper must continue during
/// short interruptions of the replay. If it stops for longer than the shortest time to live, the members of the
/// destination must be stopped.
final class LeaseKeeper: Sendable {
    private struct State {
        /// The leases of the destination and their times to live.
        var known: [Int64: Duration] = [:]
        /// When each of them is renewed next; at once if it is missing.
        var renewals: [Int64: ContinuousClock.Instant] = [:]
        /// The last revision that needs each lease.
        var needed: [Int64: Int64] = [:]
        /// The leases that the source no longer has, with the revision from which their revocation is tried.
        var gone: [Int64: Int64] = [:]
        /// The leases that are being revoked.
        var condemned: Set<Int64> = []
        /// The leases of the source from the last answer.
        var atSource: [Int64: Duration] = [:]
        /// The last list of the source's leases, and the revision that it contains.
        var listed: (revision: Int64, ids: Set<Int64>) = (0, [])

        mutating func note(_ id: Int64, _ life: Duration, renewedAt time: ContinuousClock.Instant?) {
            // Early renewals leave more time for a restart of the controller, but many of them slow the replay.
            let pause: Duration = known.count > 500 ? life / 3 : min(life / 10, .seconds(30))
            (known[id], renewals[id]) = (life, time.map { $0 + pause })
        }

        /// Whether the last list shows that the source no longer has a lease.
        func isGone(_ id: Int64) -> Bool {
            guard let revision = needed[id] else { return false }
            return revision <= listed.revision && !listed.ids.contains(id)
        }
    }

    /// The time to live of a lease whose own one is unknown: the source no longer has the lease, and its keys will be
    /// deleted soon, or the source is lost.
    private static let forgotten = Duration.seconds(GuessedLeases.seconds)
    private static let concurrency: Int = 64
    /// After how many revisions of a long backlog an ended lease is revoked, if it has no keys by then.
    ///
    /// Otherwise the destination would collect all leases of the backlog. A later change that needs one grants it again.
    private static let stride: Int64 = 20_000

    /// The source; nil if it does not answer.
    private let source: EtcdEndpoints?
    /// Whether a source that does not answer is lost, so that leases whose time to live is unknown get another one.
    private let isSourceLost: Bool
    private let destination: EtcdEndpoints
    private let board: ReplayBoard
    private let interval: Duration
    private let state = Mutex(State())

    init(
        source: EtcdEndpoints?, destination: EtcdEndpoints, board: ReplayBoard, interval: Duration,
        isSourceLost: Bool = true
    ) {
        self.source = source
        self.isSourceLost = isSourceLost
        self.destination = destination
        self.board = board
        self.interval = interval
    }

    /// Reads the leases of the destination.
    func prepare() async throws(EtcdError) {
        let ids = try await destination.perform { (client) throws(EtcdError) in try await client.leases() }
        // The first renewal shows each time to live, and costs far less than a call for each lease.
        let lives: [Int64: Duration] = ids.reduce(into: [:]) { $0[$1] = interval * 3 }
        state.withLock { state in
            state.known = lives
            state.condemned = []
        }
        board.change { $0.leases = lives.count }
    }

    /// The leases that a revision needs and that the destination does not have.
    func missing(for changes: RevisionChanges) -> Set<Int64> {
        var missing: Set<Int64> = []
        for event in changes.events.writes where event.keyValue.lease != 0 {
            let id = event.keyValue.lease
            state.withLock { state in
                state.needed[id] = changes.revision
                if state.known[id] == nil || state.condemned.contains(id) { missing.insert(id) }
            }
        }
        return missing
    }

    /// Grants leases at the destination with the same IDs and times to live as at the source.
    func grant(_ ids: Set<Int64>) async throws(EtcdError) {
        let unseen: [Int64] = try await LeaseCalls.each(Array(ids), concurrency: Self.concurrency) {
            [self] (id) throws(EtcdError) -> Int64? in
            while state.withLock({ $0.condemned.contains(id) }) { try await pause(.milliseconds(5)) }
            guard state.withLock({ $0.known[id] == nil }) else { return nil }
            guard let source, !state.withLock({ $0.isGone(id) }),
                let status = try? await source.preferred.leaseTimeToLive(id, timeout: .seconds(2)),
                status.granted > .zero
            else { return id }
            try await grant(id, status.granted)
            return nil
        }.compactMap(\.self)
        // Only a list proves that a lease has ended, and one serves for all. Without it, each lease asks and reports the error.
        if let source, state.withLock({ state in !unseen.allSatisfy(state.isGone) }),
            let (revision, _, present) = try? await Self.list(at: source.preferred, timeout: .seconds(2))
        {
            state.withLock { $0.listed = (revision, Set(present)) }
        }
        try await LeaseCalls.each(unseen, concurrency: Self.concurrency) { [self] (id) throws(EtcdError) in
            try await grant(id, timeToLive(atSource: id))
        }
    }

    /// Forgets the leases of a revision after the destination reported a missing lease.
    func forget(_ changes: RevisionChanges) {
        state.withLock { state in
            for event in changes.events { state.known[event.keyValue.lease] = nil }
        }
    }

    /// Renews all leases continuously.
    func keepAlive(sparing claims: LeaseClaims = LeaseClaims()) async throws {
        while true {
            let now: ContinuousClock.Instant = .now
            let (due, shortest) = state.withLock { state in
                (state.known.keys.filter { state.renewals[$0] ?? now <= now }, state.known.values.min())
            }
            let ids: [Int64] = claims.unclaimed(due)
            // A member that does not answer must not delay the renewal until leases expire. Another member can renew
            // them.
            let silence = min(max((shortest ?? interval) / 4, .milliseconds(300)), .seconds(8))
            do throws(EtcdError) {
                let lives = try await destination.perform { (client) throws(EtcdError) in
                    try await client.leaseKeepAliveOnce(each: ids, silence: silence)
                }
                state.withLock { state in
                    for (id, life) in lives where state.known[id] != nil { state.note(id, life, renewedAt: now) }
                    for id in ids where lives[id] == nil { (state.known[id], state.renewals[id]) = (nil, nil) }
                }
            } catch {
                guard error.code != .cancelled else { throw CancellationError() }
                try await Task.sleep(for: .milliseconds(100))  // The next attempt uses the next member.
                continue
            }
            // A lease that is granted in the meantime may have a shorter time to live.
            try await Task.sleep(for: min(max((shortest ?? interval * 3) / 3, .milliseconds(200)), .seconds(1)))
        }
    }

    /// Grants and revokes leases continuously to match the source.
    ///
    /// Only leases without keys need this.
    func follow() async throws {
        while true {
            try await Task.sleep(for: interval)
            do throws(EtcdError) {
                try await synchronize(isUrgent: false)
            } catch {
                guard error.code != .cancelled else { throw CancellationError() }
            }
        }
    }

    /// Grants and revokes leases once to match the source.
    ///
    /// Unless it `isUrgent`, it leaves many new leases to the replay, which is about to grant them for their keys.
    func synchronize(isUrgent: Bool = true) async throws(EtcdError) {
        guard let source else { return }
        let applied = board.now.applied
        // A lease that the replay grants meanwhile can be newer than the list.
        let granted: [Int64] = state.withLock { Array($0.known.keys) }
        let (before, header, ids) = try await source.perform { (client) throws(EtcdError) in
            try await Self.list(at: client)
        }
        // A source that lost its data has no leases either.
        guard header.revision >= applied else { return }
        let present = Set(ids)
        let unknown: [Int64] = state.withLock { state in
            state.atSource = state.atSource.filter { present.contains($0.key) }
            let passed: Set<Int64> = state.listed.revision <= applied ? state.listed.ids : []
            state.listed = (before, present)
            let earlier: [Int64: Int64] = state.gone
            state.gone = granted.filter { !present.contains($0) }.reduce(into: [:]) {
                $0[$1] = earlier[$1] ?? min(header.revision, applied + Self.stride)
            }
            let unknown: [Int64] = ids.filter { state.known[$0] == nil }
            return isUrgent || unknown.count <= 16 ? unknown : unknown.filter(passed.contains)
        }
        let fresh = try await timesToLive(
            of: unknown.filter { id in state.withLock { $0.atSource[id] == nil } }, in: source)
        state.withLock { $0.atSource.merge(fresh) { _, new in new } }
        try await LeaseCalls.each(unknown, concurrency: Self.concurrency) { [self] (id) throws(EtcdError) in
            if let life = state.withLock({ $0.known[id] == nil ? $0.atSource[id] : nil }) { try await grant(id, life) }
        }
        // Changes up to the revision of the answer may still use a lease that the source no longer has. Later changes
        // cannot.
        let reached: Int64 = board.now.applied
        let old: [Int64] = state.withLock { Array($0.gone.filter { $0.value <= reached }.keys) }
        try await LeaseCalls.each(old, concurrency: isUrgent ? Self.concurrency : 16) { [self] (id) throws(EtcdError) in
            try await revoke(id)
            // A lease that still has keys is tried again later.
            state.withLock { $0.gone[id] = $0.gone[id].map { _ in min(header.revision, reached + Self.stride) } }
        }
    }

    /// Lists the leases of a member, with a revision whose leases the list has for certain.
    ///
    /// etcd fills in the header after it has made the list, so a change up to the header's revision can use a later lease.
    private static func list(at client: EtcdClient, timeout: Duration? = nil) async throws(EtcdError) -> (
        before: Int64, header: ResponseHeader, ids: [Int64]
    ) {
        let before: Int64 = try await client.latestRevision(timeout: timeout)
        let (header, ids): (ResponseHeader, [Int64]) = try await client.leaseList(timeout: timeout)
        return (before, header, ids)
    }

    /// Revokes a lease if no change needs it and it has no keys.
    private func revoke(_ id: Int64) async throws(EtcdError) {
        let applied = board.now.applied
        let mayGo = state.withLock { state in
            // A cut-over may be revoking it at the same time.
            state.needed[id] ?? 0 <= applied && state.condemned.insert(id).inserted
        }
        guard mayGo else { return }
        defer { state.withLock { _ = $0.condemned.remove(id) } }
        let status = try await destination.perform { (client) throws(EtcdError) in
            try await client.leaseTimeToLive(id, includesKeys: true)
        }
        guard status.keys.isEmpty else { return }
        do throws(EtcdError) {
            try await destination.perform { (client) throws(EtcdError) in try await client.leaseRevoke(id) }
        } catch {
            guard error.code == .leaseNotFound else { throw error }
        }
        forget(revoked: id)
    }

    /// Forgets a lease that was revoked at the destination.
    func forget(revoked id: Int64) {
        let count = state.withLock { state in
            (state.known[id], state.renewals[id], state.needed[id]) = (nil, nil, nil)
            state.gone[id] = nil
            return state.known.count
        }
        board.change { $0.leases = count }
    }

    private func grant(_ id: Int64, _ life: Duration) async throws(EtcdError) {
        var (granted, time): (Duration, ContinuousClock.Instant?) = (life, .now)
        do throws(EtcdError) {
            granted = try await destination.perform { (client) throws(EtcdError) in
                try await client.leaseGrant(timeToLive: life, id: id)
            }.timeToLive
        } catch {
            guard error.code == .leaseExists else { throw error }
            time = nil
        }
        let count = state.withLock { state in
            state.note(id, granted, renewedAt: time)
            return state.known.count
        }
        board.change { $0.leases = count }
    }

    private func timeToLive(atSource id: Int64) async throws(EtcdError) -> Duration {
        guard let source else {
            guard isSourceLost else {
                throw EtcdError(
                    .leaseNotFound, "only the source knows the time to live of lease \(id)",
                    endpoint: ClusterHead.name(destination), wasSent: .no)
            }
            board.change { $0.guessedLeases.ids.insert(id) }
            return Self.forgotten
        }
        do throws(EtcdError) {
            if state.withLock({ $0.isGone(id) }) { return Self.forgotten }
            return try await source.perform { (client) throws(EtcdError) in
                try await client.grantedTimeToLive(of: id, timeout: .seconds(2))
            } ?? Self.forgotten
        } catch {
            // If the source does not answer, the last known value is used.
            guard let life = state.withLock({ $0.atSource[id] }) else { throw error }
            return life
        }
    }

    private func timesToLive(of ids: [Int64], in cluster: EtcdEndpoints) async throws(EtcdError) -> [Int64: Duration] {
        try await LeaseSurvey.read(ids, in: cluster, includesKeys: false, concurrency: Self.concurrency)
            .mapValues(\.granted)
    }

    private func pause(_ duration: Duration) async throws(EtcdError) {
        do {
            try await Task.sleep(for: duration)
        } catch {
            throw EtcdError(
                .cancelled, "the replay was cancelled", endpoint: ClusterHead.name(destination), wasSent: .no)
        }
    }
}
