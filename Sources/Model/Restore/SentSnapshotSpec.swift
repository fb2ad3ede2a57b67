/// A snapshot file that a client sends to the controller after it created the record.
public struct SentSnapshotSpec: Structure {
    public var name = ""
    /// The size of the plain snapshot in bytes.
    public var size: Int64 = 0
    /// The SHA-256 of the plain snapshot in hexadecimal.
    public var sha256 = ""

    public init() {}

    public static let fields: [Field<SentSnapshotSpec>] = [
        Field("name", \.name, "The name of the file, for messages."),
        Field(
            "size", \.size, "The size of the plain snapshot in bytes, with the checksum at its end.", required: true,
            .range(1...Int64.max)),
        Field(
            "sha256", \.sha256, "The SHA-256 of the plain snapshot, as sha256sum prints it.", required: true, .nonEmpty),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        let isDigest = sha256.utf8.count == 64 && sha256.allSatisfy { $0.isHexDigit && !$0.isUppercase }
        return isDigest || sha256.isEmpty
            ? []
            : [
                FieldProblem(
                    path.appending("sha256"), .invalid,
                    "\"\(sha256)\" is not a SHA-256; write 64 hexadecimal digits, as sha256sum prints them")
            ]
    }
}
