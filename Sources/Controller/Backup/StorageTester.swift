import Archive
import ControllerRuntime
import Glibc
package import Model
package import Store
import Synchronization

/// Tries a storage with the controller's own rights and network, before a record names it.
package struct StorageTester: Sendable {
    /// Longer than the retries of a request to S3, whose error says more than a time limit.
    private static let patience: Duration = .seconds(90)

    private let store: RecordStore
    private let archives: BackupArchives

    package init(store: RecordStore, archives: BackupArchives) { (self.store, self.archives) = (store, archives) }

    /// Why the backups of a cluster would fail; nil if the storage works.
    package func problem(of spec: BackupStorageSpec, for cluster: RecordID, planned: [Secret]) async -> String? {
        let secrets: RecordSecrets = RecordSecrets(
            store: store, users: SecretUsers(), record: cluster, planned: planned)
        let problem: Mutex<String?> = Mutex("\(spec.location) did not answer within \(Self.patience.goText)")
        await Patience.wait(atMost: Self.patience) {
            do {
                try await StorageTrial.run(
                    in: try await archives.storage(spec, with: secrets), below: [cluster.namespace, cluster.name],
                    mayDelete: !spec.isAppendOnly)
                problem.withLock { $0 = nil }
            } catch {
                if !Task.isCancelled { problem.withLock { $0 = Self.text(of: error, in: spec) } }
            }
        }
        return problem.withLock { $0 }
    }

    private static func text(of error: any Error, in spec: BackupStorageSpec) -> String {
        guard let error = error as? ArchiveError, error.code == .storageUnavailable, let path = spec.path,
            geteuid() != 0
        else { return "\(error)" }
        let command: ShellCommand = "install -d -o \(geteuid()) -m 700 \(path)"
        return "\(error.subject): \(error.detail). Give the controller's user a directory of its own: run \(command) "
            + "as root on its machine. The service cannot write to home directories, /etc or /usr."
    }
}
