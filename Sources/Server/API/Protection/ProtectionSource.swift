package import Model
package import Report
package import Store

/// The parts of the controller that ``ProtectionEndpoint`` and ``NodeEndpoint`` need.
package struct ProtectionSource: Sendable {
    package var setup: @Sendable () -> ControllerSetup = { ControllerSetup() }
    /// Why a storage does not work for a cluster, with Secrets that are not stored yet; nil if it works.
    package var storageProblem: @Sendable (BackupStorageSpec, RecordID, [Secret]) async -> String? = { _, _, _ in
        "this server makes no backups"
    }
    /// Puts the controller's backups beside those of a cluster; nil if only options can set them.
    package var placeSelfBackup: (@Sendable (EtcdCluster) async throws -> Void)?

    /// Whether a cluster has the keys of Kubernetes; nil if that is unknown.
    package var isKubernetes: @Sendable (EtcdCluster) async -> Bool? = { _ in nil }
    /// Answers the sync of a node; `versions` are those for trial restores, or nil if they may not use the node's etcd.
    package var syncNode: @Sendable (Value, NodeRight, _ token: String, _ versions: [String]?) async throws -> Value = {
        _, _, _, _ in
        throw APIStatus.unknownPath
    }

    package init() {}
}
