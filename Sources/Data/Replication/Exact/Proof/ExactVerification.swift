import Archive
public import Etcd
import Model
import Synchronization

/// Proves what ``ExactProof`` proves, but does all that grows with the data while clients still write.
///
/// `run` compares the `HashKV` of all members at one revision, and the leases with their keys. From that revision on, a
/// ``HistoryTail`` compares every change of every member. When writes have stopped, `finish` waits for the last
/// changes, lists the leases, and reads only those that were granted or given to a key since.
public final class ExactVerification: Sendable {
    /// The result of an earlier comparison, in which all members had one hash.
    public struct Earlier: Sendable {
        let revision: Int64
        let hash: UInt32
        let keys: Int64?

        /// Creates the result; `keys` is the number of keys at the revision, if it is known.
        public init(revision: Int64, hash: UInt32, keys: Int64?) {
            (self.revision, self.hash, self.keys) = (revision, hash, keys)
        }
    }

    private struct State {
        var tail: HistoryTail?
        var bulk: ExactEvidence = ExactEvidence(revision: 0)
        /// The leases that were equal, and that no change has used since.
        var equalLeases: Set<Int64> = []
        /// The leases whose keys differed.
        var doubtfulLeases: Set<Int64> = []
    }

    private static let patience: Duration = .seconds(60)

    private let source: EtcdEndpoints
    private let destination: EtcdEndpoints
    private let leases: LeaseSynchronizer?
    private let state: Mutex<State> = Mutex(State())

    /// Creates a verification of all members; `leases` belongs to the replication between both clusters.
    public init(source: EtcdEndpoints, destination: EtcdEndpoints, leases: LeaseSynchronizer? = nil) {
        (self.source, self.destination, self.leases) = (source, destination, leases)
    }

    /// Verifies the bulk of the data, and then every change while `body` runs.
    ///
    /// With an `earlier` result that is still valid and recent, the source sends no further snapshots.
    ///
    /// - Parameters:
    ///   - earlier: the last comparison of both clusters, if it found them equal.
    ///   - options: how the hashes are compared.
    ///   - body: receives the result for the bulk; `approach` and `finish` work until it returns.
    /// - Returns: the result of `body`.
    /// - Throws: the errors of `ExactProof.proveKeyspace` and of `body`.
    public func run<Result>(
        after earlier: Earlier? = nil, options: ExactProof.Options = ExactProof.Options(),
        _ body: (ExactEvidence) async throws -> Result
    ) async throws -> Result {
        let proof = ExactProof(source: source, destination: destination, options: options)
        var confirmed: ExactEvidence?
        if let earlier, try await isNear(earlier.revision, options.care), try await has(earlier.revision) {
            confirmed = try await proof.confirm(earlier.hash, at: earlier.revision)
            if confirmed?.keys == nil { confirmed?.keys = earlier.keys }
        }
        let newest = min(try await head(of: source), try await head(of: destination))
        let base = confirmed?.revision ?? newest
        let tail = HistoryTail(
            source.clients.map { ($0, options.care) } + destination.clients.map { ($0, options.destinationCare) },
            after: base)
        return try await tail.running {
            let bulk = if let confirmed { confirmed } else { try await proof.proveKeyspace(at: base) }
            state.withLock { $0 = State(tail: tail, bulk: bulk) }
            if bulk.differences.allSatisfy(\.isConclusive) { try await surveyLeases(tail) }
            return try await body(bulk)
        }
    }

    /// Verifies what has changed so far, so that little is left for `finish`.
    ///
    /// - Throws: `ReplicationError`, with `unavailable` at the deadline.
    public func approach(until deadline: ContinuousClock.Instant) async throws {
        let tail = try requireTail()
        while !tail.isEstablished, ContinuousClock.now < deadline { try await Task.sleep(for: .milliseconds(2)) }
        await leases?.synchronize()
        _ = try await compareLeases(tail, withKeys: false)
        try await tail.reach(try await head(of: source), until: deadline)
    }

    /// Completes the proof at the revision of a source that takes no writes; users are not compared.
    ///
    /// - Throws: `ReplicationError`, with `unavailable` at the deadline. Differences are not an error.
    public func finish(at revision: Int64, until deadline: ContinuousClock.Instant) async throws -> ExactEvidence {
        let tail = try requireTail()
        try await tail.reach(revision, until: deadline)
        var evidence = state.withLock { $0.bulk }
        (evidence.hashRevision, evidence.revision) = (evidence.revision, revision)
        evidence.keys = evidence.keys.map { $0 + tail.addedKeys }
        async let reached = head(of: destination)
        var found = try await compareLeases(tail, withKeys: true)
        // The replication grants and revokes leases without keys only from time to time.
        for attempt in 0..<8 where leases != nil && found.differences.contains(where: \.mayBeLate) {
            if attempt > 1 { try await Task.sleep(for: .milliseconds(5 << attempt)) }
            await leases?.synchronize()
            found = try await compareLeases(tail, withKeys: true)
        }
        evidence.leasesCompared = found.count
        evidence.differences += [tail.difference].compactMap(\.self) + found.differences
        // A source that has moved on is noticed by the caller.
        let last = try await reached
        if last > revision, try await head(of: source) < last { evidence.differences.append(.ahead(last)) }
        return evidence
    }

    /// Compares all leases with their keys.
    ///
    /// Keys that change meanwhile are ignored: the tail shows that both clusters gave them the same lease.
    private func surveyLeases(_ tail: HistoryTail) async throws {
        tail.collectKeys()
        // The destination fell behind while it computed its hash, and would do so again in another attempt.
        try await tail.catchUp(with: try await head(of: source), patience: Self.patience)
        _ = tail.takeLeases()
        async let atSource = LeaseSurvey.readAll(in: source)
        async let atDestination = LeaseSurvey.readAll(in: destination)
        let (expected, found) = try await (atSource, atDestination)
        try await tail.catchUp(with: try await head(of: source), patience: Self.patience)
        let changed = tail.takeKeys()
        state.withLock { state in
            for id in Set(expected.keys).union(found.keys) {
                let (wanted, present) = (expected[id], found[id])
                if !Set(wanted?.keys ?? []).symmetricDifference(present?.keys ?? []).isSubset(of: changed) {
                    state.doubtfulLeases.insert(id)
                } else if wanted?.granted == present?.granted {
                    state.equalLeases.insert(id)
                }
            }
        }
    }

    /// Compares the leases that are not known to be equal; their keys can be compared only while nothing changes.
    private func compareLeases(
        _ tail: HistoryTail, withKeys: Bool
    ) async throws -> (count: Int, differences: [ExactDifference]) {
        // An ID may have been revoked and granted again with another time to live.
        let used = tail.takeLeases()
        async let atSource = leaseIDs(of: source)
        async let atDestination = leaseIDs(of: destination)
        let (wanted, present) = try await (atSource, atDestination)
        let (open, doubtful) = state.withLock { state in
            state.equalLeases = state.equalLeases.subtracting(used).intersection(wanted).intersection(present)
            return (wanted.union(present).subtracting(state.equalLeases), state.doubtfulLeases)
        }
        let plain = open.subtracting(doubtful)
        var differences = try await compare(plain, includesKeys: false)
        let equal = plain.subtracting(differences.compactMap(\.lease))
        state.withLock { $0.equalLeases.formUnion(equal) }
        if withKeys { differences += try await compare(open.intersection(doubtful), includesKeys: true) }
        return (wanted.count, differences)
    }

    private func compare(_ ids: Set<Int64>, includesKeys: Bool) async throws -> [ExactDifference] {
        guard !ids.isEmpty else { return [] }
        async let expected = LeaseSurvey.read(ids, of: source, includesKeys: includesKeys)
        async let found = LeaseSurvey.read(ids, of: destination, includesKeys: includesKeys)
        return LeaseSurvey.differences(try await expected, try await found)
    }

    private func leaseIDs(of cluster: EtcdEndpoints) async throws -> Set<Int64> {
        try await ask(cluster) { (client) throws(EtcdError) in
            // A member lists its own leases, so it must first apply all that is committed.
            _ = try await client.latestRevision()
            return Set(try await client.leases())
        }
    }

    /// Whether the source may send the changes after a revision through a watch.
    private func isNear(_ revision: Int64, _ care: MemberCare) async throws -> Bool {
        let missing: Int64 = try await head(of: source) - revision
        guard missing >= 0 else { return false }
        return await care.allows(.watch(revisionsBehind: missing))
    }

    /// Whether both clusters can still send all changes after a revision.
    private func has(_ revision: Int64) async throws -> Bool {
        guard try await head(of: destination) >= revision else { return false }
        for cluster in [source, destination] {
            do throws(EtcdError) {
                if try await ClusterHead.isCompacted(revision, in: cluster) { return false }
            } catch {
                throw ReplicationError(error, ClusterHead.name(cluster))
            }
        }
        return true
    }

    private func requireTail() throws(ReplicationError) -> HistoryTail {
        guard let tail = state.withLock({ $0.tail }) else {
            throw ReplicationError(.unavailable, "the verification", "it has not started", remedy: "it is retried")
        }
        return tail
    }

    private func head(of cluster: EtcdEndpoints) async throws -> Int64 {
        try await ask(cluster) { (client) throws(EtcdError) in try await client.latestRevision() }
    }

    private func ask<Answer: Sendable>(
        _ cluster: EtcdEndpoints, _ call: (EtcdClient) async throws(EtcdError) -> Answer
    ) async throws(ReplicationError) -> Answer {
        do {
            return try await cluster.perform(rounds: 3, call)
        } catch {
            throw ReplicationError(error, ClusterHead.name(cluster))
        }
    }
}
