public struct BackupEncryption: Structure {
    /// A Secret with keys of 32 bytes each; its entry `current` names the key for new backups.
    public var secretRef = LocalReference()

    public init() {}

    public static let fields: [Field<BackupEncryption>] = [
        Field(
            "secretRef", \.secretRef,
            "A Secret with keys of 32 bytes each; its entry \"current\" names the key for new backups.",
            required: true, .protects())
    ]
}
