import ControllerRuntime
import Etcd
import Model
import Plans

/// Checks before a migration starts that an existing destination has no data which the migration would replace.
///
/// Both checks return false while the destination is starting, and throw `MigrationFailure` if it does not fit.
struct DestinationCheck {
    let work: MigrationWork

    private var migration: EtcdMigration { work.migration }

    /// For the methods that create the data of the members.
    func isFillable(_ record: EtcdCluster) async throws -> Bool {
        guard record.metadata.deletionTimestamp == nil else {
            throw refusal(record, "is being deleted; the migration waits until it is gone")
        }
        guard record.spec.restore?.migrationRef?.name != migration.metadata.name else {
            try requireUnfilled(record)
            return true
        }
        try requireNoFormerData(in: record)
        guard record.isUnwritten else { throw taken(record) }
        guard !record.isStarting(at: work.clock.now) else { return false }
        let end: MigrationEnd = try await work.destination()
        guard end.silent.isEmpty, !record.spec.paused else {
            throw MigrationFailure(
                "NotHealthy",
                "the destination \"\(record.metadata.name)\" is paused, or not all of its members serve; run "
                    + "\(record.metadata.command("describe ec \(record.metadata.name)"))", .again)
        }
        let leases: [Int64] = try await end.endpoints.perform { (client) async throws(EtcdError) in
            try await client.leases(timeout: .seconds(30))
        }
        guard leases.isEmpty, try await end.revision() == EtcdCluster.unwrittenRevision else { throw taken(record) }
        return true
    }

    /// For the methods that write keys.
    func takesKeys(_ record: EtcdCluster) throws(MigrationFailure) -> Bool {
        // A migration that is created later is meant for the restored data.
        if record.status.restore?.completionTime ?? work.clock.now >= migration.metadata.creationTimestamp ?? .now {
            try requireNoFormerData(in: record)
        }
        return !record.isStarting(at: work.clock.now)
    }

    /// After the loss of a controller, the manifests can still contain a migration that has long been completed.
    private func requireNoFormerData(in record: EtcdCluster) throws(MigrationFailure) {
        guard record.isRebuilt || record.status.bootstrap?.location.isEmpty == false else { return }
        throw refusal(
            record,
            "has backups of its own, so the data may have moved already, and nothing is copied over it; remove the "
                + "manifest of this migration, and run \(deletion)")
    }

    private func requireUnfilled(_ record: EtcdCluster) throws(MigrationFailure) {
        switch record.status.restore?.phase {
        case .succeeded:
            throw refusal(
                record,
                "has the data that a migration of this name has already moved, and may have newer writes than the "
                    + "source; keep it, and run \(deletion). To move the data again, create a migration to another name"
            )
        case .failed:
            throw refusal(
                record,
                "is left from an earlier migration of this name that did not complete; run \(deletion(of: record)), and "
                    + "this migration continues")
        default: break
        }
    }

    private func taken(_ record: EtcdCluster) -> MigrationFailure {
        let cause: String =
            if record.spec.provider != .local {
                "is Imported"
            } else if let other = record.spec.restore?.migrationRef {
                "belongs to migration \(other.name)"
            } else {
                "has keys, leases or a history of its own"
            }
        return refusal(
            record,
            "\(cause); method \(migration.spec.method.rawValue) needs a Local cluster to which no client has written: "
                + "create a migration to another name, or one with method Copy")
    }

    private var deletion: ShellCommand { migration.metadata.command("delete em \(migration.metadata.name)") }

    private func deletion(of record: EtcdCluster) -> ShellCommand {
        record.metadata.command("delete ec \(record.metadata.name) --unprotect")
    }

    private func refusal(_ record: EtcdCluster, _ problem: String) -> MigrationFailure {
        MigrationFailure("DestinationNotNew", "EtcdCluster \"\(record.metadata.name)\" \(problem)", .again)
    }
}
