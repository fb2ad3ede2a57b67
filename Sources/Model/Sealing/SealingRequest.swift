/// The request to encrypt what a cluster has stored without encryption.
///
/// The controller removes its annotation together with the result, which is the condition `Encrypted`.
package struct SealingRequest: Sendable, Equatable {
    package static let key: String = "lodestone.dev/seal"
    private static let formerKeysWord: String = "former-keys"

    /// The value of the annotation; each new one is one request.
    package let text: String

    package init(at time: Timestamp, includesFormerKeys: Bool) {
        text = time.text(fractionDigits: 9) + (includesFormerKeys ? " \(Self.formerKeysWord)" : "")
    }

    /// The open request of a cluster; nil if there is none.
    package init?(of cluster: EtcdCluster) {
        guard let text = cluster.metadata.annotations[Self.key] else { return nil }
        self.text = text
    }

    /// Whether objects with another key of the Secret get the current one too.
    package var includesFormerKeys: Bool { text.hasSuffix(Self.formerKeysWord) }

    /// The reason of the condition `Encrypted` if nothing is left to do.
    package static let completeReason: String = "Encrypted"

    /// Why a cluster cannot be sealed now; nil if it can.
    package static func obstacle(in cluster: EtcdCluster) -> String? {
        if cluster.spec.backup?.encryption == nil { return "spec.backup.encryption is not set; set it first" }
        if cluster.spec.paused { return "spec.paused is true, so nothing is deleted; set it to false first" }
        return cluster.status.isFollowing ? "it is a standby, which has no backups" : nil
    }
}
