public import Model

extension BackupManifest {
    /// The object that contains the database file: its name, size, compression and encryption.
    public struct Stored: Structure {
        public var name = BackupID.snapshotName
        /// The size in bytes.
        public var size: Int64 = 0
        /// The SHA-256 of the object in hexadecimal, as `sha256sum` prints it.
        public var sha256 = ""
        /// The compression of the bytes.
        public var compression = BackupCompression.none
        /// The encryption of the compressed bytes; nil if they are not encrypted.
        public var encryption: Encryption?

        public init() {}

        public static let fields: [Field<Stored>] = [
            Field("name", \.name, "The name of the data object next to the manifest.", required: true),
            Field("size", \.size, "The size in bytes.", required: true),
            Field("sha256", \.sha256, "The SHA-256 of the object.", required: true),
            Field("compression", \.compression, "The compression of the bytes.", required: true),
            Field("encryption", \.encryption, "The encryption of the compressed bytes."),
        ]

        /// Whether the object is the unchanged database file.
        var isPlain: Bool { compression == .none && encryption == nil }
    }

    /// The encryption of a stored object.
    public struct Encryption: Structure {
        /// The cipher and the format; see docs/developers/stored-formats.md.
        public var algorithm = Self.sealedStream
        /// The name of the key, never the key itself.
        public var keyID = ""

        /// The only supported algorithm; each stream names its format in its header.
        public static let sealedStream = "AES-256-GCM sealed stream"

        /// Creates a description without a key.
        public init() {}

        /// Creates the description of an object that is encrypted with a key.
        init(keyID: String) {
            self.keyID = keyID
        }

        public static let fields: [Field<Encryption>] = [
            Field(
                "algorithm", \.algorithm, "The cipher and the format of the encrypted bytes.", required: true,
                Rule { $0 == sealedStream ? nil : (.unsupported, "\"\($0)\" is not supported by this release") }),
            Field("keyID", \.keyID, "The name of the key.", required: true, .nonEmpty),
        ]
    }
}
