public import Crypto
public import Model

/// The compression and encryption of a stored backup.
public struct StoredForm: Sendable, Equatable {
    public var compression: BackupCompression
    /// The encryption key.
    ///
    /// If it is nil, every user who can read the storage can read the backup.
    public var key: SealingKey?

    /// Creates a form.
    ///
    /// The default is the file as the member sent it.
    public init(compression: BackupCompression = .none, key: SealingKey? = nil) {
        self.compression = compression
        self.key = key
    }

    /// Whether the stored object is the file as the member sent it.
    var isPlain: Bool { compression == .none && key == nil }

    /// The name of the stored object.
    ///
    /// Its suffix shows which tools can read it.
    var objectName: String { BackupID.snapshotName + suffix }

    /// The suffix that the form adds to the name of an object.
    var suffix: String { (compression == .zstd ? ".zst" : "") + (key == nil ? "" : ".sealed") }
}
