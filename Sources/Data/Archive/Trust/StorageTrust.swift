package import Model

/// What the reader of a storage knows beforehand, and so what the objects must prove.
///
/// Without keys, nothing can be proven, and every object counts.
package struct StorageTrust: Sendable {
    package var keys: BackupKeyring?
    /// Whether unencrypted objects may follow encrypted ones, because encryption was turned off.
    package var allowsUnencrypted: Bool
    /// The end of the last backup that a record shows to have been made without a key; nil without one.
    package var unencryptedUntil: Timestamp?

    /// The option with which a person allows unencrypted objects.
    package static let option: String = "allow-unencrypted"

    package init(keys: BackupKeyring?, allowsUnencrypted: Bool = false) {
        self.keys = keys
        self.allowsUnencrypted = allowsUnencrypted
    }

    /// Whether the reader expects all objects to be encrypted.
    var expectsEncryption: Bool { keys != nil && !allowsUnencrypted }
}
