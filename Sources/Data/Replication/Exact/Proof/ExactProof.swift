public import Archive
public import Etcd
import Model
import Transport

/// Proves that two clusters have the same history at one revision: keys, values, revisions, versions, leases and users.
///
/// `HashKV` covers the keyspace with all its revisions, but neither leases nor users, which are compared individually.
/// A member serves no client while it computes its hash, so the hashes of the source are computed here, from a snapshot
/// of each member. A snapshot can be hashed as if it were compacted later. A destination has no clients and computes its
/// own hashes; it is first compacted to the revision of the source, but never further.
public struct ExactProof: Sendable {
    public struct Options: Sendable {
        /// How long a member may take to reach the revision and to compute its hash.
        public var timeout: Duration = .seconds(60)
        /// How many times the comparison is repeated if the source is compacted during it.
        public var attempts = 3
        /// Whether no client writes, so that all members are read at the same time.
        public var isAtRest = false
        /// Whether the destination is read from snapshots too, because it may have clients.
        public var sparesDestination: Bool = false
        /// What may be asked of the source.
        public var care: MemberCare = MemberCare()
        /// What may be asked of the destination.
        public var destinationCare: MemberCare = MemberCare()

        public init() {}
    }

    /// The hash of a member, and its number of keys if a snapshot was read.
    private struct Hash: Sendable {
        let member: ExactEvidence.MemberHash
        let keys: Int?

        init(_ hash: KeyspaceHash, of client: EtcdClient, id: MemberID, keys: Int?) {
            member = ExactEvidence.MemberHash(
                endpoint: client.endpoint.url, memberID: id, hash: hash.hash, compactRevision: hash.compactRevision)
            self.keys = keys
        }
    }

    /// Hashes by the position of their member.
    private typealias Hashes = [Int: Hash]

    private let source: EtcdEndpoints
    private let destination: EtcdEndpoints
    private let options: Options

    /// Creates a proof for all members of two clusters.
    public init(source: EtcdEndpoints, destination: EtcdEndpoints, options: Options = Options()) {
        self.source = source
        self.destination = destination
        self.options = options
    }

    /// Compares everything at `revision`.
    ///
    /// Waits until both clusters reach it.
    ///
    /// Leases and users have no revisions. Their current state is compared, which is exact only while no client writes.
    ///
    /// - Throws: `ReplicationError` with `unavailable` if a member does not answer or does not reach the revision,
    ///   `compacted` if the revision was compacted. Differences are not an error; see `ExactEvidence.isEqual`.
    public func prove(at revision: Int64) async throws -> ExactEvidence {
        async let leasesOfSource = LeaseSurvey.readAll(in: source)
        async let leasesOfDestination = LeaseSurvey.readAll(in: destination)
        async let usersOfSource = AuthSurvey.read(source)
        async let usersOfDestination = AuthSurvey.read(destination)
        var evidence = try await proveKeyspace(at: revision)
        let (leases, users) = try await (leasesOfSource, usersOfSource)
        (evidence.leasesCompared, evidence.usersCompared) = (leases.count, users.users.count)
        evidence.rolesCompared = users.roles.count
        evidence.differences += LeaseSurvey.differences(leases, try await leasesOfDestination)
        evidence.differences += users.differences(of: try await usersOfDestination)
        return evidence
    }

    /// Compares only the keyspace.
    ///
    /// This also works at an earlier revision while clients write to the source.
    ///
    /// - Throws: the errors of `prove(at:)`.
    public func proveKeyspace(at revision: Int64) async throws -> ExactEvidence {
        var compacted: Int64 = try await compaction()
        var (atSource, atDestination): (Hashes, Hashes) = ([:], [:])
        var keys: [Int] = []
        for _ in 0..<max(1, options.attempts) {
            // After a compaction in between, only the members that were read before it are read again.
            let (ofSource, ofDestination): (Hashes, Hashes) = (
                atSource.filter { $0.value.member.compactRevision == compacted },
                atDestination.filter { $0.value.member.compactRevision == compacted }
            )
            let target: Int64 = compacted
            async let fromSnapshots: Hashes = complete(ofSource, of: source) { member in
                try await hash(ofSnapshot: member, revision, target, options.care)
            }
            atDestination = try await hashesOfDestination(ofDestination, revision, target)
            atSource = try await fromSnapshots
            keys = atSource.values.compactMap(\.keys)
            let found: [Int64] = (Array(atSource.values) + atDestination.values).map(\.member.compactRevision)
            compacted = found.max() ?? compacted
            if found.allSatisfy({ $0 == compacted }) { break }
        }
        var evidence: ExactEvidence = ExactEvidence(revision: revision)
        (evidence.source, evidence.destination) = (Self.inOrder(atSource), Self.inOrder(atDestination))
        evidence.keys = keys.first.map { Int64($0) }
        evidence.differences = Self.differences(evidence.source + evidence.destination)
        // Without a key, etcd also hashes the records that a compaction has not removed yet.
        if !evidence.differences.isEmpty, compacted > 0, keys.allSatisfy({ $0 == 0 }),
            try await isDestinationEmpty(at: revision)
        {
            (evidence.isEmpty, evidence.differences) = (true, [])
        }
        return evidence
    }

    /// The result if all members of the destination still have the hash that both clusters had at a revision; else nil.
    func confirm(_ hash: UInt32, at revision: Int64) async throws -> ExactEvidence? {
        var evidence = ExactEvidence(revision: revision)
        do {
            let hashes: Hashes = try await hashesOfDestination([:], revision, -1)
            (evidence.destination, evidence.keys) = (Self.inOrder(hashes), hashes[0]?.keys.map { Int64($0) })
        } catch let error as ReplicationError where error.code == .compacted {
            return nil
        }
        guard let first = evidence.destination.first, evidence.destination.allSatisfy({ $0.hash == hash }) else {
            return nil
        }
        evidence.source = source.clients.map {
            .init(endpoint: $0.endpoint.url, memberID: .noMember, hash: hash, compactRevision: first.compactRevision)
        }
        return evidence
    }

    /// The later compaction of both clusters; -1 for none.
    private func compaction() async throws(ReplicationError) -> Int64 {
        var latest: Int64 = -1
        for cluster in [source, destination] {
            latest = try await Self.ask(cluster.preferred) { [latest] () async throws(EtcdError) in
                try await ClusterHead.compaction(of: cluster, from: latest)
            }
        }
        return latest
    }

    private func isDestinationEmpty(at revision: Int64) async throws(ReplicationError) -> Bool {
        for member in destination.clients {
            let count: Int64 = try await Self.ask(member) { () async throws(EtcdError) in
                try await member.count(.all, revision: revision, timeout: options.timeout)
            }
            guard count == 0 else { return false }
        }
        return true
    }

    private static func differences(_ members: [ExactEvidence.MemberHash]) -> [ExactDifference] {
        guard let expected = members.first else { return [] }
        return members.dropFirst().compactMap { member in
            if member.compactRevision != expected.compactRevision {
                return .compaction(
                    member: member.endpoint, expected: expected.compactRevision, found: member.compactRevision)
            }
            guard member.hash != expected.hash else { return nil }
            return .hash(member: member.endpoint, expected: expected.hash, found: member.hash)
        }
    }

    private func compactDestination(at revision: Int64) async throws {
        do throws(EtcdError) {
            // Under an alarm, etcd rejects even a compaction that it has already made.
            if revision > 1, try await ClusterHead.isCompacted(revision - 1, in: destination) { return }
            try await destination.perform(rounds: 3) { (client) throws(EtcdError) in
                try await client.compact(at: revision)
            }
        } catch {
            guard error.code == .compacted else { throw ReplicationError(error, ClusterHead.name(destination)) }
        }
    }

    private func hashesOfDestination(_ known: Hashes, _ revision: Int64, _ compacted: Int64) async throws -> Hashes {
        if !options.sparesDestination, compacted > 0, compacted <= revision {
            _ = try await reach(revision, at: destination.preferred)
            try await compactDestination(at: compacted)
        }
        return try await complete(known, of: destination) { member in
            if !options.sparesDestination {
                _ = try await reach(revision, at: member)
                let answer: HashKV = try await Self.ask(member) { () async throws(EtcdError) in
                    try await member.hashKV(revision: revision, timeout: options.timeout)
                }
                // From etcd 3.5.5 on, the hash at the compact revision is a kept one, of the compaction before.
                if answer.compactRevision >= compacted {
                    return Hash(KeyspaceHash(answer, at: revision), of: member, id: answer.header.memberID, keys: nil)
                }
            }
            return try await hash(ofSnapshot: member, revision, compacted, options.destinationCare)
        }
    }

    /// Adds the hashes of the members that have none yet.
    private func complete(
        _ known: Hashes, of cluster: EtcdEndpoints, _ hash: @escaping @Sendable (EtcdClient) async throws -> Hash
    ) async throws -> Hashes {
        try await withThrowingTaskGroup(of: (Int, Hash).self) { group in
            var hashes: Hashes = known
            for (index, member) in cluster.clients.enumerated() where known[index] == nil {
                if !options.isAtRest, let (index, found) = try await group.next() { hashes[index] = found }
                group.addTask { (index, try await hash(member)) }
            }
            while let (index, found) = try await group.next() { hashes[index] = found }
            return hashes
        }
    }

    private func hash(
        ofSnapshot member: EtcdClient, _ revision: Int64, _ compacted: Int64, _ care: MemberCare
    ) async throws -> Hash {
        let id: MemberID = try await reach(revision, at: member)
        do {
            let snapshot: MemberCare.Snapshot = try await care.outline(of: member, "to compare its data")
            let (hash, keys): (KeyspaceHash, Int) = try await snapshot.read { outline in
                try outline.hashAndKeys(at: revision, tombstones: snapshot.tombstones, compacted: compacted)
            }
            return Hash(hash, of: member, id: id, keys: keys)
        } catch let error as SnapshotFailure {
            throw ReplicationError(error)
        } catch let error as EtcdError {
            throw ReplicationError(error, member.endpoint.url)
        }
    }

    /// Waits until a member can be read at a revision, and returns its ID.
    private func reach(_ revision: Int64, at member: EtcdClient) async throws -> MemberID {
        let deadline: ContinuousClock.Instant = .now + options.timeout
        let request: RangeRequest = RangeRequest(
            .key([0]), content: .countOnly, revision: revision, isSerializable: true)
        while true {
            do throws(EtcdError) {
                return try await member.range(request, timeout: options.timeout).header.memberID
            } catch {
                // A follower may lag behind for a short time.
                guard error.code == .futureRevision, ContinuousClock.now < deadline else {
                    throw ReplicationError(error, member.endpoint.url)
                }
            }
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    private static func inOrder(_ hashes: Hashes) -> [ExactEvidence.MemberHash] {
        hashes.sorted { $0.key < $1.key }.map(\.value.member)
    }

    private static func ask<Answer>(
        _ member: EtcdClient, _ call: () async throws(EtcdError) -> Answer
    ) async throws(ReplicationError) -> Answer {
        do {
            return try await call()
        } catch {
            throw ReplicationError(error, member.endpoint.url)
        }
    }
}
