public import Etcd
import Model
import Transport

/// Proves that two clusters have the same history at one revision: keys, values, revisions, versions, leases and users.
///
/// `HashKV` covers the keyspace with all its revisions, but neither leases nor users, which are compared individually.
/// While a member computes its hash it takes no writes, for a second per gigabyte or longer. While clients write, the
/// members of one cluster are therefore requested one after the other, and both clusters in parallel. Only hashes with the same compaction can
/// be compared. A destination that is behind is compacted to the revision of the source, but never further.
public struct ExactProof: Sendable {
    public struct Options: Sendable {
        /// How long a member may take to reach the revision and to compute its hash.
        public var timeout: Duration = .seconds(60)
        /// How many times the comparison is repeated if the source is compacted during it.
        public var attempts = 3
        /// Whether no client writes, so that all members can compute their hashes at the same time.
        public var isAtRest = false
        /// Whether the keys are compared one by one if the destination is compacted further than the source.
        ///
        /// Only a destination that compacts by itself needs this.
        public var mayCompareKeys: Bool = false

        public init() {}
    }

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
        var evidence = ExactEvidence(revision: revision)
        for attempt in 1... {
            (evidence.source, evidence.destination) = try await hashes(at: revision)
            guard attempt < options.attempts, let target = compactionToMake(evidence) else { break }
            guard target > 0 else { continue }
            try await compactDestination(at: target)
        }
        evidence.differences = Self.differences(evidence.source + evidence.destination)
        guard options.mayCompareKeys, !evidence.differences.allSatisfy(\.isConclusive) else { return evidence }
        evidence.isByKeys = true
        evidence.differences = Self.differences(evidence.source) + Self.differences(evidence.destination)
        evidence.differences += try await compareKeys(at: revision)
        return evidence
    }

    /// The result if all members of the destination still have the hash that both clusters had at a revision; else nil.
    func confirm(_ hash: UInt32, at revision: Int64) async throws -> ExactEvidence? {
        var evidence = ExactEvidence(revision: revision)
        do {
            evidence.destination = Self.evidence(destination.clients, try await answers(destination.clients, revision))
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

    private func compareKeys(at revision: Int64) async throws -> [ExactDifference] {
        var options = KeyspaceComparison.Options()
        (options.requiresSameLeases, options.requiresSameRevisions, options.listedDifferences) = (true, true, 1)
        let result = try await KeyspaceComparison(source: source, destination: destination, name: nil, options: options)
            .run(sourceRevision: revision, targetRevision: revision)
        return result.differences.map { .keys(result.differenceCount, first: $0.description) }
    }

    /// The revision to which the destination must be compacted; 0 while the source is compacting, nil if all hashes can
    /// be compared.
    private func compactionToMake(_ evidence: ExactEvidence) -> Int64? {
        let atSource = Set(evidence.source.map(\.compactRevision))
        guard atSource.count == 1, let target = atSource.first else { return 0 }
        let behind = evidence.destination.contains { $0.compactRevision < target }
        return behind ? target : nil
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
            try await destination.perform(rounds: 3) { (client) throws(EtcdError) in
                try await client.compact(at: revision)
            }
        } catch {
            guard error.code == .compacted else { throw ReplicationError(error, ClusterHead.name(destination)) }
        }
    }

    /// The hashes of all members of both clusters.
    private func hashes(
        at revision: Int64
    ) async throws -> (source: [ExactEvidence.MemberHash], destination: [ExactEvidence.MemberHash]) {
        async let ofSource = answers(source.clients, revision)
        async let ofDestination = answers(destination.clients, revision)
        var (atSource, atDestination) = try await (ofSource, ofDestination)
        if (atSource + atDestination).mustBeRequestedAgain(at: revision) {
            async let newestOfSource = answers(source.clients, revision, areNewest: true)
            async let newestOfDestination = answers(destination.clients, revision, areNewest: true)
            (atSource, atDestination) = try await (newestOfSource, newestOfDestination)
        }
        return (Self.evidence(source.clients, atSource), Self.evidence(destination.clients, atDestination))
    }

    private static func evidence(_ members: [EtcdClient], _ answers: [HashKV]) -> [ExactEvidence.MemberHash] {
        zip(members, answers).map { member, answer in
            ExactEvidence.MemberHash(
                endpoint: member.endpoint.url, memberID: answer.header.memberID, hash: answer.hash,
                compactRevision: answer.compactRevision)
        }
    }

    private func answers(
        _ members: [EtcdClient], _ revision: Int64, areNewest: Bool = false
    ) async throws -> [HashKV] {
        let width = options.isAtRest ? members.count : 1
        return try await withThrowingTaskGroup(of: (Int, HashKV).self) { group in
            var answers: [Int: HashKV] = [:]
            for (index, member) in members.enumerated() {
                if index >= width, let (index, answer) = try await group.next() { answers[index] = answer }
                group.addTask { (index, try await hash(of: member, revision, isNewest: areNewest)) }
            }
            while let (index, answer) = try await group.next() { answers[index] = answer }
            return answers.sorted { $0.key < $1.key }.map(\.value)
        }
    }

    private func hash(of member: EtcdClient, _ revision: Int64, isNewest: Bool) async throws -> HashKV {
        let clock = ContinuousClock()
        let deadline = clock.now + options.timeout
        while true {
            do throws(EtcdError) {
                // After a write, the hash at the fixed revision is no longer a cached one.
                if isNewest, let hash = try await member.newestHashKV(at: revision, timeout: options.timeout) {
                    return hash
                }
                return try await member.hashKV(revision: revision, timeout: options.timeout)
            } catch {
                // A follower may lag behind for a short time.
                guard error.code == .futureRevision, clock.now < deadline else {
                    throw ReplicationError(error, member.endpoint.url)
                }
            }
            try await Task.sleep(for: .milliseconds(5))
        }
    }
}
