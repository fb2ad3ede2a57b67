import ControllerRuntime
import Etcd
import Model
import Observers
import Replication
import Store

/// Keeps a destination that was restored from a snapshot up to date with its source.
struct ExactFollowing: Sendable {
    /// How long a full standby waits for its source to compact, before it removes its own old revisions.
    private static let patience: Duration = .seconds(20)

    let work: MigrationWork

    /// Follows until the task is cancelled or the replication fails.
    func run() async throws -> MigrationResult {
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            // Finding the source takes seconds if a member is down, and short leases would expire meanwhile. The
            // replication reports a destination that does not answer.
            group.addTask { _ = try? await work.keepLeases() }
            let source = try await findSource()
            let destination = try await findDestination(of: source)
            group.addTask { await followQuota(of: source) }
            try await replicate(source, to: destination)
        }
        return .ended
    }

    private func findSource() async throws -> MigrationEnd {
        do {
            return try await work.ends.source()
        } catch  where work.migration.spec.method == .exact {
            try Task.checkCancellation()
            // The recorded changes do not need the source. Its failure is the one to report.
            _ = try? await work.applyRecorded()
            throw error
        }
    }

    /// The destination; it is refilled if it rejects the password that the source accepts, because no watch shows users.
    private func findDestination(of source: MigrationEnd) async throws -> MigrationEnd {
        do {
            return try await work.ends.destination()
        } catch let failure as MigrationFailure where failure.reason == "UserMissing" {
            guard let user = source.target.credentials, let record = try await work.ends.destinationRecord(),
                try await work.services.access.target(for: record).credentials == user
            else { throw failure }
            throw MigrationFailure(
                "UsersChanged", "the password of user \(user.user) has changed at the source", .refill)
        }
    }

    private func replicate(_ source: MigrationEnd, to destination: MigrationEnd) async throws {
        let (board, uid) = (work.board, work.uid)
        defer { board.forget(uid) }
        let roomy = destination.largeRequestEndpoints(work.services.engine)
        defer { roomy.close() }
        var options = ExactReplication.Options()
        // A cut-over needs hashes that can be compared.
        options.space = ExactReplication.Space(
            patience: work.migration.spec.cutover.mode == .never ? Self.patience : nil)
        try await ExactReplication(
            source: source.endpoints, destination: roomy, spool: try await work.spool(), options: options
        ).run { board.note(MigrationProgress($0), of: uid) }
    }

    /// Gives a full destination the quota of the source, if that was raised and the migration names none.
    private func followQuota(of source: MigrationEnd) async {
        guard work.migration.spec.destination?.quota == nil else { return }
        while (try? await Task.sleep(for: .seconds(2))) != nil {
            // A failure is repeated in the next round.
            if work.board.progress(of: work.uid)?.isFull ?? false { try? await raiseQuota(to: source) }
        }
    }

    private func raiseQuota(to source: MigrationEnd) async throws {
        guard let present = try await work.ends.sourceRecord(), var record = try await work.ends.destinationRecord()
        else { return }
        let end = MigrationEnd(cluster: present, target: source.target, health: source.health, members: source.members)
        // Without an answer, the quota of an Imported source is unknown.
        guard let quota = await end.flags().quota ?? (present.spec.provider == .local ? .gibibytes(2) : nil),
            quota.bytes > (record.spec.storage.quota ?? .gibibytes(2)).bytes
        else { return }
        record.spec.storage.quota = quota
        _ = try await work.services.store.update(record)
        work.services.events.normal(
            work.migration, "QuotaRaised", "\(record.metadata.name) gets the quota of its source, \(quota.rounded)")
    }
}
