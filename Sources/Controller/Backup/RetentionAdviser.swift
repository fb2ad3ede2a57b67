import System
import Admission
import Archive
package import Model
import Plans
package import Report
import Store

/// Answers from the storages which backups a client may delete.
package struct RetentionAdviser: Sendable {
    /// How long a storage may delay the deletion of a record.
    private static let patience: Duration = .seconds(5)

    let store: RecordStore
    let access: ClusterAccess
    let archives: BackupArchives

    /// What a policy keeps and removes now; nil for an unknown cluster.
    ///
    /// - Throws: `ArchiveError` if the present storage cannot be listed; `AccessProblem`; `StoreError`.
    package func report(
        on name: String, in namespace: String, by retention: BackupRetention?
    ) async throws -> RetentionReport? {
        guard let cluster = try await store.find(EtcdCluster.self, named: name, in: namespace) else { return nil }
        let backups = try await store.list(EtcdBackup.self, in: namespace, labels: [EtcdCluster.label: name])
        let schedule = ScheduleFacts(backups, of: cluster, defaultDirectory: archives.defaultDirectory, at: .now)
        let question = RequestedRetention(retention, of: cluster, schedule, at: .now)
        var report = RetentionReport()
        guard case .list(let present, let former, let names, let policy)? = question.listing else { return report }
        _ = try await access.reach.require(cluster)
        let listing = try await RetentionSurvey(
            incarnation: ClusterIncarnation(
                namespace: namespace, name: name, incarnation: question.cluster.backupIncarnation),
            clusterID: cluster.status.clusterID, present: present, former: former, names: names,
            policy: RetentionPolicy(policy),
            inUse: BackupsInUse(of: question.cluster, by: try await store.list(EtcdCluster.self)), archives: archives,
            secrets: access.secrets(of: cluster)
        ).listing()
        let verdict = question.verdict(listing, clusters: try await store.list(EtcdCluster.self), at: .now)
        (report.kept, report.removed) = (
            verdict.kept.map { RetentionReport.Kept($0.name, $0.reasons) }, verdict.removed
        )
        return report
    }

    /// Why a record must not be deleted: its backup is stored, and all that the records show as newer are not.
    ///
    /// A client that decides from the records alone would delete the last stored backup.
    package func objection(toRemoving record: Value, of kind: Kind) async -> String? {
        guard kind == EtcdBackup.kind, let backup = try? EtcdBackup(document: record) else { return nil }
        // A storage that fails or is silent must not prevent deletions; it deletes no files either.
        return try? await withTimeLimit(
            Self.patience, late: { CancellationError() }, { try await objection(toRemoving: backup) })
    }

    private func objection(toRemoving backup: EtcdBackup) async throws -> String? {
        let all = try await store.list(
            EtcdBackup.self, in: backup.metadata.namespace, labels: [EtcdCluster.label: backup.spec.clusterRef.name])
        let newer = RequestedRetention.successors(of: backup, among: all, at: .now)
        for record in newer where try await isStored(record) {
            return nil
        }
        guard !newer.isEmpty, try await isStored(backup) else { return nil }
        let names = newer.map(\.metadata.name).joined(separator: " ")
        return "all newer backups are missing from their storage; keep this one, or first run "
            + "\(backup.metadata.command("delete eb \(names)"))"
    }

    private func isStored(_ backup: EtcdBackup) async throws -> Bool {
        guard let place = backup.status.storage else { return false }
        _ = try await access.reach.require(backup)
        do {
            // The storage is opened with the stored Secrets, not with those that are being admitted.
            _ = try await ProposedSet.setAside {
                try await archives.archive(place, with: access.secrets(of: backup)).manifest(of: backup.storedID)
            }
            return true
        } catch let error as ArchiveError where error.code == .notFound {
            return false
        }
    }
}
