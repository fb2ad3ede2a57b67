package import Model
package import Report
package import Store

/// The parts of the controller that ``ProtectionEndpoint`` needs.
package struct ProtectionSource: Sendable {
    package var setup: @Sendable () -> ControllerSetup = { ControllerSetup() }
    /// Why a storage does not work for a cluster, with Secrets that are not stored yet; nil if it works.
    package var storageProblem: @Sendable (BackupStorageSpec, RecordID, [Secret]) async -> String? = { _, _, _ in
        "this server makes no backups"
    }
    /// Puts the controller's backups beside those of a cluster; nil if only options can set them.
    package var placeSelfBackup: (@Sendable (EtcdCluster) async throws -> Void)?

    package init() {}
}
