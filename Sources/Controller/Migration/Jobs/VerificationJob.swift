import ControllerRuntime
import Etcd
import Model
import Plans
import Replication
import Transport

/// A verification whose bulk is done, and that follows the changes of both clusters.
struct Verified: Sendable {
    /// What is left for the cut-over.
    enum Rest: Sendable {
        /// The last revisions, and new leases.
        case revisions(ExactVerification)
        /// The keys that have changed; with the result for the Kubernetes objects.
        case keys(KeyspaceVerification, KubernetesComparisonResult?)
        /// The whole comparison, because a cluster does not permit the watch or differences were accepted.
        case everything
    }

    let rest: Rest
    let members: Set<String>

    init(_ rest: Rest, _ source: MigrationEnd, _ destination: MigrationEnd) {
        (self.rest, members) = (rest, Self.members(source, destination))
    }

    static func members(_ source: MigrationEnd, _ destination: MigrationEnd) -> Set<String> {
        Set((source.members + destination.members).map(\.client.endpoint.url))
    }
}

/// Verifies the bulk of the data while clients still write, and then every change until the cut-over.
///
/// It ends early with a comparison that does not allow the cut-over.
struct VerificationJob: MigrationJob {
    let work: MigrationWork

    /// How long a verification waits for its cut-over.
    private static let life: Duration = .seconds(300)
    private static let attempts: Int = 4

    func run() async throws -> MigrationResult {
        var hasDiffered: Bool = false
        for attempt in 1... {
            do {
                let (source, destination) = (try await work.source(), try await work.destination())
                let result =
                    migration.spec.method == .copy
                    ? try await verifyKeys(source, destination) : try await verifyRevisions(source, destination)
                guard case .proof(let proof) = result else { return result }
                let isFirstDifference: Bool = !hasDiffered && migration.needsSecondLook(at: proof)
                guard isFirstDifference || proof.verdict == .unknown && attempt < Self.attempts else { return result }
                hasDiffered = hasDiffered || isFirstDifference
            } catch let error as ReplicationError where error.isRetryable || error.code == .compacted {
                // A compaction or restart during the comparison proves nothing about the data.
                guard attempt < Self.attempts else { throw error }
            }
            try await clock.sleep(for: .seconds(1))
        }
        return .ended
    }

    private func verifyRevisions(_ source: MigrationEnd, _ destination: MigrationEnd) async throws -> MigrationResult {
        if let proof = ComparisonJob(work: work).silence(source, destination) { return .proof(proof) }
        var earlier: ExactVerification.Earlier?
        if let proof = migration.status.proof, proof.verdict == .equal,
            proof.members == Int64(source.members.count + destination.members.count),
            let revision = proof.hashRevision ?? proof.revision,
            let hash = proof.hashKV.flatMap({ UInt32(exactly: $0) })
        {
            earlier = ExactVerification.Earlier(
                revision: revision, hash: hash, keys: proof.hashRevision == nil ? proof.keys : nil)
        }
        let verification = ExactVerification(
            source: source.endpoints, destination: destination.endpoints, leases: work.board.leases(of: migration))
        return try await verification.run(after: earlier, options: work.proofOptions(source, destination)) { bulk in
            var proof = MigrationProof(bulk, of: migration)
            proof.time = clock.now
            guard MigrationPlan.allows(proof, migration.spec) else { return .proof(proof) }
            try await work.users().settle(until: clock.instant + .seconds(3600))
            try await verification.approach(until: clock.instant + .seconds(60))
            return try await offer(Verified(.revisions(verification), source, destination))
        }
    }

    private func verifyKeys(_ source: MigrationEnd, _ destination: MigrationEnd) async throws -> MigrationResult {
        let comparison = ComparisonJob(work: work)
        let verification = KeyspaceVerification(try comparison.keys(source, destination))
        return try await verification.run { bulk in
            let objects = try await comparison.objects(source, destination)?
                .run(sourceRevision: bulk.sourceRevision, targetRevision: bulk.targetRevision)
            var proof = MigrationProof(bulk)
            if let objects { proof.add(objects) }
            proof.time = clock.now
            guard MigrationPlan.allows(proof, migration.spec) else { return .proof(proof) }
            if migration.spec.padRevisions { try await work.pad(destination, to: try await work.revision(of: source)) }
            var rest: Verified.Rest = proof.verdict == .equal ? .keys(verification, objects) : .everything
            do {
                try await verification.approach(until: clock.instant + .seconds(60))
            } catch let error as ReplicationError where error.code == .refused {
                rest = .everything
            }
            return try await offer(Verified(rest, source, destination))
        }
    }

    private func offer(_ verified: Verified) async throws -> MigrationResult {
        work.board.note(verified, of: migration)
        defer { work.board.note(nil as Verified?, of: migration) }
        try await clock.sleep(for: Self.life)
        return .ended
    }
}
