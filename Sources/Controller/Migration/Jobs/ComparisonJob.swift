import ControllerRuntime
import Etcd
import Model
import Plans
import Replication

/// Compares source and destination while the source accepts writes.
///
/// Method Exact compares HashKV of the members of both clusters at one revision, and leases and users one by one,
/// because HashKV covers neither. Method Copy compares key by key in two streams. A comparison that cannot be made is
/// Unknown and blocks the cut-over.
struct ComparisonJob: MigrationJob {
    let work: MigrationWork

    private var isStandby: Bool { migration.pursued.spec.cutover.mode == .never }

    func run() async throws -> MigrationResult {
        let source = try await work.source()
        let destination = try await work.destination()
        let start = clock.instant
        if let reason = MigrationPlan.deferral(ofComparison: migration.pursued, by: HoldRule(of: source.cluster)) {
            return .proof(unknown(reason))
        }
        do {
            // Most revisions are added here, while the source still accepts writes.
            if migration.spec.padRevisions {
                try await work.pad(destination, to: work.progress?.sourceRevision ?? 0)
            }
            let proof: MigrationProof = try await compare(source, destination, at: nil, since: start)
            // The comparison of a v2 store repeats itself.
            guard migration.spec.method != .v2ToV3, migration.needsSecondLook(at: proof) else {
                return .proof(proof)
            }
            try await clock.sleep(for: .seconds(1))
            return .proof(try await compare(source, destination, at: nil, since: clock.instant))
        } catch let error as ReplicationError where error.isRetryable || error.code == .compacted {
            // A compaction or restart during the comparison proves nothing about the data.
            return .proof(unknown("\(error)"))
        }
    }

    /// Compares everything at the revision of a frozen source; without a revision, everything that is comparable now.
    func compare(
        _ source: MigrationEnd, _ destination: MigrationEnd, at revision: Int64?, since start: ContinuousClock.Instant
    ) async throws -> MigrationProof {
        var proof: MigrationProof
        if migration.spec.method == .v2ToV3 {
            let replication = try work.v2Replication(source, destination)
            let result =
                revision == nil ? try await replication.compareLive(catchUp: catchUp) : try await replication.compare()
            // Clients of other directories move the index too, so the cut-over checks a selection itself.
            proof = MigrationProof(result, isAtRest: revision != nil && migration.spec.selection.isEmpty)
        } else if migration.spec.method == .copy {
            proof = MigrationProof(try await keys(source, destination).run(sourceRevision: revision))
            if let objects = try await objects(source, destination)?.run(sourceRevision: revision) {
                proof.add(objects)
            }
        } else {
            var options = work.proofOptions(source, destination)
            options.isAtRest = revision != nil
            // A standby is compared again and again, so each time one member sends its snapshot.
            let one: EtcdClient? = isStandby && revision == nil ? source.members.randomElement()?.client : nil
            let exact = ExactProof(
                source: one.map { EtcdEndpoints($0) } ?? source.endpoints, destination: destination.endpoints,
                options: options)
            guard let reached = revision ?? work.progress?.applied, reached > 0 else {
                throw MigrationFailure("NotFollowing", "the destination does not follow yet", .again)
            }
            if let proof = silence(source, destination) { return proof }
            let evidence =
                revision == nil
                ? try await exact.proveKeyspace(at: reached) : try await exact.prove(at: reached)
            proof = MigrationProof(evidence, of: migration)
        }
        proof.time = clock.now
        proof.duration = (clock.instant - start).wholeMilliseconds
        return proof
    }

    /// Waits until the destination has that index of a v2 store.
    private func catchUp(to index: UInt64) async throws {
        let end: ContinuousClock.Instant = clock.instant + .seconds(20)
        while work.progress?.applied ?? 0 < Int64(clamping: index) {
            guard clock.instant < end else {
                throw ReplicationError(
                    .unavailable, migration.spec.destinationRef.name,
                    "it has not reached index \(index) of the v2 store",
                    remedy: "the comparison is retried")
            }
            try await clock.sleep(for: .milliseconds(50))
        }
    }

    func keys(_ source: MigrationEnd, _ destination: MigrationEnd) throws -> KeyspaceComparison {
        var options = KeyspaceComparison.Options()
        options.timeout = .seconds(30)
        options.care = work.care(of: source)
        return KeyspaceComparison(
            source: source.endpoints, destination: destination.endpoints, name: work.copyName,
            selection: try work.selection(), options: options)
    }

    /// The comparison of its Kubernetes objects; nil if the spec asks for none.
    func objects(_ source: MigrationEnd, _ destination: MigrationEnd) throws -> KubernetesComparison? {
        guard let registry = migration.spec.verification.kubernetesPrefix else { return nil }
        return try KubernetesComparison(
            source: source.endpoints, destination: destination.endpoints, name: work.copyName,
            selection: try work.selection(), registry: registry.hasSuffix("/") ? registry : "\(registry)/",
            care: work.care(of: source))
    }

    /// The result of an exact comparison that is not possible because a member does not serve; nil if all serve.
    func silence(_ source: MigrationEnd, _ destination: MigrationEnd) -> MigrationProof? {
        // People fail over to leave a source that is losing its members, so its quorum is enough.
        let silent = (migration.failsOverByCutOver ? [] : source.silent) + destination.silent
        guard !silent.isEmpty else { return nil }
        return unknown(
            "the comparison needs every member, but \(silent.joined(separator: ", ")) does not serve now; "
                + "start it, or remove it from its cluster if it is lost")
    }

    private func unknown(_ reason: String) -> MigrationProof {
        var proof: MigrationProof = MigrationProof()
        proof.message = reason
        proof.time = clock.now
        return proof
    }
}
