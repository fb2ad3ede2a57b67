import Model

/// Shows the progress of a migration until it reaches a goal.
struct MigrationFollower {
    enum Goal {
        /// The destination has all data and is verified, or the migration is finished.
        case ready
        /// The migration is finished, and clients use the destination.
        case moved
        /// The migration is finished, and clients use the source.
        case undone
        /// The moved keys are removed from the source.
        case removed
    }

    let name: String
    let limit: Duration

    /// Follows the migration, starting with `record`, and prints its figures.
    ///
    /// - Throws: `CommandFailure` if the migration fails, is deleted or ends in another way than the goal, and at the
    ///   time limit.
    func follow(
        _ record: Value, until goal: Goal, _ connection: Connection, _ session: Session
    ) async throws -> ExitCode {
        let query = RecordQuery(EtcdMigration.kind, namespace: connection.namespace, name: name)
        var finished = try EtcdMigration(answer: record)
        if !Self.hasReached(finished, goal) {
            var progress = RestoreProgressLine(console: session.console)
            finished = try await FollowedRecord<EtcdMigration>(
                client: connection.client, query: query, limit: limit,
                late: { seen in
                    "etcdmigration/\(name) is not finished after \(limit.goText) (\(seen)). It continues: see "
                        + connection.command("migrate watch \(name)")
                }, gone: "etcdmigration/\(name) was deleted"
            ).follow(after: record) { migration, seen in
                seen.replace(with: migration.status.presentWork)
                // The pause is not over, and its length is unknown, until the gateways have switched.
                if migration.status.gateways?.isSwitched != false || !migration.status.phase.isOver {
                    try progress.show(migration.status)
                }
                guard Self.hasReached(migration, goal) else { return false }
                try progress.finish()
                return true
            }.record
        }
        if finished.awaitsAcceptance, goal != .ready {
            let message: String = "etcdmigration/\(name): \(finished.status.conditions[.ready]?.message ?? "")"
            guard finished.isRollbackRefused, goal == .undone else { throw CommandFailure(message) }
            throw RollbackRefusal(message: message)
        }
        for line in MigrationText(finished).lines(session.console.paint) { try session.console.print(line) }
        if let leases = finished.status.leases, finished.status.proof?.leases != nil {
            try session.console.note(
                "the controller carries the leases until their clients use \(leases.to); keep it running, and see "
                    + "\(finished.metadata.command("describe em \(name)"))")
        }
        if let failed = finished.status.conditions[.revisionRaised] { try session.warnOnce(failed.message) }
        switch finished.status.phase {
        case .failed: throw CommandFailure("etcdmigration/\(name) failed: \(finished.status.message)")
        // Another user can cancel a migration at the same time, or a cut-over can end before it is cancelled.
        case .cancelled where goal == .moved, .rolledBack where goal == .moved, .completed where goal == .undone:
            throw CommandFailure(
                "etcdmigration/\(name) is \(finished.status.phase.rawValue): \(finished.status.message)")
        case .ready where finished.spec.cutover.mode == .manual && !finished.spec.cutover.approved:
            try session.console.note("run \(finished.metadata.command("migrate approve \(name)")) to cut over")
        case .completed where goal == .moved && finished.spec.method.restoresDestination:
            try await awaitDestination(of: finished, connection, session)
        default: break
        }
        return .success
    }

    /// Waits until the destination serves: after a failover, it can restart to raise its revision.
    private func awaitDestination(of migration: EtcdMigration, _ connection: Connection, _ session: Session)
        async throws
    {
        let name: String = migration.spec.destinationRef.name
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: name)
        guard let record = try await connection.client.find(query) else { return }
        let destination: EtcdCluster = try await FollowedRecord<EtcdCluster>(
            client: connection.client, query: query, limit: limit,
            late: { _ in
                "etcdcluster/\(name) does not serve after \(limit.goText); see "
                    + connection.command("describe ec \(name)")
            }, gone: "etcdcluster/\(name) was deleted"
        ).follow(from: record) { latest, _ in
            guard let restore = latest.status.restore, restore.phase != .failed else { return true }
            return restore.phase == .succeeded && (restore.revisionBump == nil || latest.status.phase != .creating)
        }.record
        if let restore = destination.status.restore, restore.phase == .failed {
            throw CommandFailure("etcdcluster/\(name) does not serve: \(restore.message)")
        }
        // Only a source that was given up has no frozen revision.
        if migration.status.frozenRevision == nil, migration.spec.reverses == nil,
            destination.status.restore?.revisionBump == nil
        {
            try session.warnOnce(
                "the revision of \(name) is not raised, so watches can miss writes; restart all clients that watch, "
                    + "such as kube-apiserver and its controllers")
        }
        for line in CopyNotes(cluster: destination).lines { try session.console.note(line) }
        if let isolation = destination.status.source?.isolation(of: destination) {
            throw CommandFailure(
                "etcdcluster/\(name) serves, but \(isolation); \(connection.command("report --cluster \(name)")) shows the remedy"
            )
        }
    }

    private static func hasReached(_ migration: EtcdMigration, _ goal: Goal) -> Bool {
        let status = migration.status
        guard status.observedGeneration == migration.metadata.generation, status.gateways?.isSwitched != false,
            status.raiseTo == nil
        else { return false }
        if migration.awaitsAcceptance, goal != .removed { return true }
        return switch goal {
        case .moved, .undone:
            status.phase.isOver
                && !(status.phase == .completed && migration.spec.goal == .rolledBack)
        case .ready: status.phase.isOver || status.phase == .ready
        case .removed: status.removedKeys != nil
        }
    }
}

/// A rollback that would lose writes which the spec does not accept.
struct RollbackRefusal: Error, CustomStringConvertible {
    let message: String

    var description: String { message }
}

extension EtcdMigrationStatus {
    /// What the migration does now: after the cut-over, that is the work of its way back.
    var presentWork: String {
        wayBack.flatMap { $0.isActive && $0.state != .recording && !$0.message.isEmpty ? $0.message : nil } ?? message
    }
}

/// The state and result of a migration as text.
struct MigrationText {
    private let rows: [(String, String?)]

    init(_ migration: EtcdMigration) {
        let status = migration.status
        let proof = status.proof
        let took = status.startTime.flatMap { start in status.completionTime.map { ($0 - start).readableText } }
        rows =
            [
                ("Migration", migration.metadata.name),
                ("From", migration.spec.sourceRef.name), ("To", migration.spec.destinationRef.name),
                ("Method", migration.spec.method.rawValue), ("Phase", "\(status.phase.rawValue): \(status.message)"),
                ("Applied", status.applied.map { "revision \($0) of the source" }),
                ("Behind", status.phase.isOver ? nil : status.lagRevisions.map { $0.counted("revision") }),
                ("Proof", proof.map { "\($0.verdict.rawValue): \($0.message)" }),
                ("HashKV", proof?.hashKV.map { String($0) }), ("Keys", proof?.keys.map { String($0) }),
                ("Leases", proof?.leases.map { String($0) }), ("Pause", status.pause?.readableText),
                ("Removed", status.removedKeys.map { "\($0.counted("key")) from the source" }),
                ("API server", status.apiServerFlag),
                ("Gateways", status.gateways.flatMap { $0.isSwitched ? $0.summary : nil }),
                ("Destination", status.conditions[.destinationFrozen]?.message),
                ("Way back", status.phase == .rolledBack ? nil : migration.wayBackSummary), ("Took", took),
            ]
            + migration.openRisks.map { ("Risk", "\($0.type.rawValue): \($0.message); to remove it, \($0.remedy)") }
    }

    func lines(_ paint: Paint) -> [String] { paint.figures(rows, width: 12) }
}
