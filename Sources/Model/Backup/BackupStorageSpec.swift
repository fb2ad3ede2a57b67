public struct BackupStorageSpec: Structure {
    public var type = BackupStorageType.directory
    /// The directory; the controller's own backup directory if not given; Directory only.
    public var path: String?
    /// The bucket and how to access it; S3 only.
    @Indirect public var s3: S3StorageSpec?
    /// The remote and the path in it; Rclone only.
    @Indirect public var rclone: RcloneStorageSpec?

    public init() {}

    public static let fields: [Field<BackupStorageSpec>] = [
        Field("type", \.type, "The type of storage: Directory, S3 or Rclone."),
        Field(
            "path", \.path,
            "The absolute path of the directory; the controller's own backup directory if not given. Directory only."),
        Field("s3", indirect: \._s3, "The bucket and how to access it. S3 only."),
        Field("rclone", indirect: \._rclone, "The remote of rclone and the path in it. Rclone only."),
    ]

    /// Whether both can name the same place, with other credentials or another spelling of the endpoint.
    public func mayBe(_ other: BackupStorageSpec) -> Bool {
        guard type == other.type else { return false }
        return switch type {
        case .directory: path == other.path
        case .s3: s3?.bucket == other.s3?.bucket && s3?.prefix == other.s3?.prefix
        case .rclone: rclone == other.rclone
        }
    }

    /// The server or the directory, which distinguishes a storage that hangs from others.
    public var place: String {
        switch type {
        case .directory: path ?? ""
        case .s3: "\(s3?.endpoint ?? "")/\(s3?.bucket ?? "")"
        case .rclone: "rclone:\(rclone?.remote ?? "")"
        }
    }

    /// The place with its prefix or path, as people write it; credentials are no part of it.
    package var location: String {
        [place, s3?.prefix, rclone?.path].compactMap(\.self).filter { !$0.isEmpty }.joined(separator: "/")
    }

    /// Whether others than the controller's user may be able to read the storage.
    package var isOutside: Bool { type != .directory || path != nil }

    /// Whether the controller must not delete anything in the storage.
    public var isAppendOnly: Bool { s3?.appendOnly ?? false }

    package func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        func forbid(_ field: String, _ remedy: String) {
            problems.append(
                FieldProblem(path.appending(field), .forbidden, "does not apply to type \(type.rawValue); \(remedy)"))
        }
        func require(_ field: String, _ parts: String) {
            problems.append(
                FieldProblem(path.appending(field), .required, "must be given with type \(type.rawValue): \(parts)"))
        }
        if type != .directory, self.path != nil {
            forbid("path", "use \(type == .s3 ? "s3.prefix" : "rclone.path") instead")
        }
        if type != .s3, s3 != nil { forbid("s3", "set type: S3 or remove it") }
        if type != .rclone, rclone != nil { forbid("rclone", "set type: Rclone or remove it") }
        if type == .s3, s3 == nil { require("s3", "endpoint and bucket") }
        if type == .rclone, rclone == nil { require("rclone", "remote and path") }
        problems += s3?.validate(at: path.appending("s3")) ?? []
        return problems + (rclone?.validate(at: path.appending("rclone")) ?? [])
    }
}

public enum BackupStorageType: String, Choice {
    /// A directory on the controller's machine; it may be on a network file system.
    case directory = "Directory"
    /// A bucket of an S3-compatible object storage.
    case s3 = "S3"
    /// A remote of rclone, such as Azure Blob Storage, Google Cloud Storage or an SFTP server.
    case rclone = "Rclone"
}
