import Etcd
import Model
import Nodes
import Observers
import Plans
import Replication
import Store

/// The jobs of a migration; each one can be repeated from the start at any time.
struct MigrationWork: Sendable {
    let services: ControllerServices
    let migration: EtcdMigration

    var ends: MigrationEnds { MigrationEnds(services: services, migration: migration) }
    var uid: String { migration.metadata.uid }
    var board: MigrationBoard { services.migrationBoard }

    // MARK: Checking and following

    /// Checks source and destination.
    func check() async throws -> MigrationResult {
        try await MigrationPreflight(ends: ends, migration: migration, services: services).run()
    }

    /// Records the source's changes until the destination can receive them.
    func record() async throws -> MigrationResult {
        let source = try await ends.source()
        defer { board.forget(uid) }
        let (board, uid) = (board, uid)
        // A refill must not replace a good copy with the data of a source that lost its own.
        let known = migration.status.applied == nil ? 0 : migration.status.sourceRevision ?? 0
        try await SourceRecorder(source.endpoints, into: try await spool(), known: known).run { progress in
            var recorded = MigrationProgress()
            recorded.sourceRevision = progress.sourceRevision
            recorded.hearsSource = progress.failure == nil
            recorded.recordedAfter = progress.isSynced ? progress.base : nil
            board.note(recorded, of: uid)
        }
        return .ended
    }

    /// Keeps the destination up to date with the source.
    func follow() async throws -> MigrationResult {
        guard !migration.spec.method.restoresDestination else {
            return try await ExactFollowing(work: self).run()
        }
        let source = try await ends.source()
        let destination = try await ends.destination()
        defer { board.forget(uid) }
        let (board, uid) = (board, uid)
        if migration.spec.method == .v2ToV3 {
            try await v2Replication(source, destination).run { board.note(MigrationProgress($0), of: uid) }
        } else {
            let size = MigrationLimits.requestSize(await destination.flags().args)
            let roomy = destination.largeRequestEndpoints(services.engine, byteCount: size)
            defer { roomy.close() }
            try await copy(source, to: roomy).run { board.note(MigrationProgress($0), of: uid) }
        }
        return .ended
    }

    private func copy(_ source: MigrationEnd, to destination: EtcdEndpoints) throws -> CopyReplication {
        var options = CopyReplication.Options()
        options.conflictPolicy =
            switch migration.spec.conflictPolicy {
            case .refuse: .refuse
            case .overwrite: .overwrite
            case .keep: .keep
            }
        return CopyReplication(
            source: source.endpoints, destination: destination, name: copyName, selection: try selection(),
            options: options)
    }

    /// The name of the copy's checkpoint; it contains the uid, so that a new record with an old name starts from the
    /// beginning.
    var copyName: String { "\(migration.metadata.name)-\(uid.prefix(8))" }

    func selection() throws -> KeySelection {
        guard !migration.spec.selection.isEmpty else { return .everything }
        return try KeySelection(migration.spec.selection.map { .init($0.prefix, target: $0.rewriteTo) })
    }

    // MARK: Comparing

    /// Compares source and destination while the source accepts writes.
    func prove() async throws -> MigrationProof {
        let source = try await ends.source()
        let destination = try await ends.destination()
        let start = ContinuousClock.now
        do {
            // Most revisions are added here, while the source still accepts writes.
            if migration.spec.padRevisions {
                try await pad(destination, to: board.progress(of: uid)?.sourceRevision ?? 0)
            }
            return try await compare(source, destination, at: nil, since: start)
        } catch let error as ReplicationError where error.isRetryable || error.code == .compacted {
            // A compaction or restart during the comparison proves nothing about the data.
            var proof = MigrationProof()
            proof.message = "\(error)"
            proof.time = .now
            return proof
        }
    }

    /// Compares everything at the revision of a frozen source; without a revision, everything that is comparable now.
    func compare(
        _ source: MigrationEnd, _ destination: MigrationEnd, at revision: Int64?, since start: ContinuousClock.Instant
    ) async throws -> MigrationProof {
        var proof: MigrationProof
        if migration.spec.method == .v2ToV3 {
            let replication = try v2Replication(source, destination)
            let result = revision == nil ? try await replication.compareLive() : try await replication.compare()
            proof = MigrationProof(result, isAtRest: revision != nil)
        } else if migration.spec.method == .copy {
            var options = KeyspaceComparison.Options()
            options.timeout = .seconds(30)
            let comparison = KeyspaceComparison(
                source: source.endpoints, destination: destination.endpoints, name: copyName,
                selection: try selection(), options: options)
            proof = MigrationProof(try await comparison.run(sourceRevision: revision))
            if let registry = migration.spec.verification.kubernetesPrefix {
                let objects = try KubernetesComparison(
                    source: source.endpoints, destination: destination.endpoints, name: copyName,
                    selection: try selection(), registry: registry.hasSuffix("/") ? registry : "\(registry)/")
                proof.add(try await objects.run(sourceRevision: revision))
            }
        } else {
            var options = ExactProof.Options()
            options.isAtRest = revision != nil
            let exact = ExactProof(source: source.endpoints, destination: destination.endpoints, options: options)
            guard let reached = revision ?? board.progress(of: uid)?.applied, reached > 0 else {
                throw MigrationFailure("NotFollowing", "the destination does not follow yet", .again)
            }
            guard source.silent.isEmpty, destination.silent.isEmpty else {
                proof = MigrationProof()
                proof.message =
                    "the comparison needs every member, but "
                    + "\((source.silent + destination.silent).joined(separator: ", ")) does not serve now"
                proof.time = .now
                return proof
            }
            // The member's own counter: counting the keys would take a tenth of a second while writes are stopped.
            async let keys = destination.members[0].client.keysTotal(timeout: .seconds(2))
            let evidence =
                revision == nil
                ? try await exact.proveKeyspace(at: reached) : try await exact.prove(at: reached)
            proof = MigrationProof(evidence)
            proof.keys = try? await keys
        }
        proof.time = .now
        proof.duration = (ContinuousClock.now - start).wholeMilliseconds
        return proof
    }

    // MARK: Revisions

    /// The newest revision, confirmed by a quorum.
    func revision(of end: MigrationEnd) async throws -> Int64 {
        guard migration.spec.method != .v2ToV3 else { return try await v2Index(end) }
        return try await end.endpoints.perform { (client) async throws(EtcdError) in
            try await client.latestRevision(timeout: .seconds(5))
        }
    }

    @discardableResult
    func pad(_ destination: MigrationEnd, to revision: Int64) async throws -> Int64 {
        try await RevisionPadding(destination.endpoints, name: copyName).run(to: revision)
    }

    // MARK: Recorded changes

    func spool() async throws -> RevisionSpool {
        let held = try await ends.destinationRecord()?.status.restore?.seeding
        let status = migration.status
        let spool = try RevisionSpool(
            directory: try await services.spools.make(migration: uid, seeding: status.seeding, keeping: held))
        if status.lastRecorded > max(spool.last, status.applied ?? 0) {
            try await services.spools.complete(spool, migration: uid, seeding: status.seeding)
        }
        return spool
    }

    /// Removes the replication's checkpoint from the destination; migrated keys and leases stay.
    func tidy() async throws -> MigrationResult {
        guard let record = try await ends.destinationRecord(), record.metadata.deletionTimestamp == nil else {
            return .ended
        }
        let destination = try await ends.destination()
        switch migration.spec.method {
        case .copy: try await CopyState(copyName).remove(from: destination.endpoints)
        case .v2ToV3: try await v2Replication(try await ends.source(), destination).forget()
        case .exact, .snapshot:
            // Only late writes and conflicts are noted there.
            if migration.status.lateWrites != nil { try await CopyState(copyName).remove(from: destination.endpoints) }
        }
        return .ended
    }

    /// Removes the recorded changes.
    func removeSpool() async {
        // Files that cannot be removed now only use disk space; the next migration has its own directory.
        try? await services.spools.remove(migration: uid)
    }
}
