/// The request to encrypt what a cluster has stored without encryption.
///
/// The controller removes its annotation together with the result, which is the condition `Encrypted`.
package struct SealingRequest: Sendable, Equatable {
    package static let key: String = "lodestone.dev/seal"
    private static let formerKeysWord: String = "former-keys"
    private static let unencryptedWord: String = "allow-unencrypted"

    /// The value of the annotation; each new one is one request.
    package let text: String

    package init(at time: Timestamp, includesFormerKeys: Bool, allowsUnencrypted: Bool = false) {
        text =
            time.text(fractionDigits: 9) + (allowsUnencrypted ? " \(Self.unencryptedWord)" : "")
            + (includesFormerKeys ? " \(Self.formerKeysWord)" : "")
    }

    /// The open request of a cluster; nil if there is none.
    package init?(of cluster: EtcdCluster) {
        guard let text = cluster.metadata.annotations[Self.key] else { return nil }
        self.text = text
    }

    /// Whether objects with a former key get the current one too.
    package var includesFormerKeys: Bool { text.hasSuffix(Self.formerKeysWord) }

    /// Whether the person vouches for unencrypted objects that are later than encrypted ones.
    package var allowsUnencrypted: Bool { text.split(separator: " ").contains { $0 == Self.unencryptedWord } }

    /// The reason of the condition `Encrypted` if nothing is left to do.
    package static let completeReason: String = "Encrypted"
    /// Its reason if all is encrypted, but not all with the current key.
    package static let formerKeysReason: String = "FormerKeys"
    /// Its reason if all is encrypted, but an object cannot be read to learn its key.
    package static let unknownKeysReason: String = "KeysUnknown"

    /// Whether the condition `Encrypted` shows all that this request asks for.
    package func isMet(by condition: Condition) -> Bool {
        condition.reason == Self.completeReason
            || !includesFormerKeys && [Self.formerKeysReason, Self.unknownKeysReason].contains(condition.reason)
    }

    /// Why a cluster cannot be sealed now; nil if it can.
    package static func obstacle(in cluster: EtcdCluster) -> String? {
        if cluster.spec.backup?.encryption == nil { return "spec.backup.encryption is not set; set it first" }
        if cluster.spec.paused { return "spec.paused is true, so nothing is deleted; set it to false first" }
        return cluster.status.isFollowing ? "it is a standby, which has no backups" : nil
    }
}
