public struct BackupStorageSpec: Structure {
    public var type = BackupStorageType.directory
    /// The directory; the controller's own backup directory if not given; Directory only.
    public var path: String?
    /// The bucket and how to access it; S3 only.
    public var s3: S3StorageSpec?

    public init() {}

    public static let fields: [Field<BackupStorageSpec>] = [
        Field("type", \.type, "The type of storage: Directory or S3."),
        Field(
            "path", \.path,
            "The absolute path of the directory; the controller's own backup directory if not given. Directory only."),
        Field("s3", \.s3, "The bucket and how to access it. S3 only."),
    ]

    /// Whether both can name the same place, with other credentials or another spelling of the endpoint.
    public func mayBe(_ other: BackupStorageSpec) -> Bool {
        guard type == other.type else { return false }
        return type == .directory
            ? path == other.path : s3?.bucket == other.s3?.bucket && s3?.prefix == other.s3?.prefix
    }

    /// The server or the directory, which distinguishes a storage that hangs from others.
    public var place: String { type == .directory ? path ?? "" : "\(s3?.endpoint ?? "")/\(s3?.bucket ?? "")" }

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        switch type {
        case .directory:
            if s3 != nil {
                problems.append(
                    FieldProblem(
                        path.appending("s3"), .forbidden, "does not apply to type Directory; set type: S3 or remove it")
                )
            }
        case .s3:
            if self.path != nil {
                problems.append(
                    FieldProblem(
                        path.appending("path"), .forbidden,
                        "does not apply to type S3; use s3.prefix instead"))
            }
            if s3 == nil {
                problems.append(
                    FieldProblem(
                        path.appending("s3"), .required,
                        "must be given with type S3: endpoint and bucket"))
            }
        }
        return problems + (s3?.validate(at: path.appending("s3")) ?? [])
    }
}

public enum BackupStorageType: String, Choice {
    /// A directory on the controller's machine; it may be on a network file system.
    case directory = "Directory"
    /// A bucket of an S3-compatible object storage.
    case s3 = "S3"
}
