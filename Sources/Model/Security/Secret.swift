/// Confidential values that other records refer to (core/v1 `Secret`); documents contain them in base64.
public struct Secret: Resource {
    public static let summary =
        "Passwords, certificates and keys that other records refer to. They are stored encrypted."
    public static let kind = Kind(
        group: "", version: "v1", name: "Secret", plural: "secrets", shortNames: [], isNamespaced: true,
        hasStatus: false, isConfidential: true)
    /// The annotation that, set to `false`, allows deletion of a Secret that other records need.
    public static let deletionProtection = "lodestone.dev/deletion-protection"
    /// The text in place of each value, for users without the right to reveal it.
    package static let mask: String = "(masked: needs the right to reveal)"
    public var metadata = ObjectMeta()
    /// The values, in base64.
    public var data: [String: String] = [:]
    /// Values as plain text; they are encoded and moved into `data` when the record is written.
    public var stringData: [String: String] = [:]
    public var type = "Opaque"
    /// Whether the values can no longer be changed.
    public var immutable: Bool?

    public init() {}

    public static let fields: [Field<Secret>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("data", \.data, "The values, each in base64."),
        Field(
            "stringData", \.stringData,
            "Values as plain text; they are encoded and moved into data when the record is written."),
        Field("type", \.type, "The type of the Secret, as in Kubernetes."),
        Field("immutable", \.immutable, "Whether the values can no longer be changed."),
    ]

    public static let columns: [Column<Secret>] = [
        Column("Type", "The type of the Secret, as in Kubernetes.") { record in .string(record.type) },
        Column("Data", "The number of values.", type: .integer) { record in .integer(Int64(record.data.count)) },
        .age,
    ]

    /// Moves the values of `stringData` into `data`, in base64.
    public mutating func applyDefaults() {
        for (key, text) in stringData {
            data[key] = Base64.encode(Array(text.utf8))
        }
        stringData = [:]
    }

    /// Checks that every value is base64.
    public func validate() -> [FieldProblem] {
        data.sorted { $0.key < $1.key }.compactMap { key, text in
            Base64.decode(text) == nil
                ? FieldProblem(
                    FieldPath("data").appending(key), .invalid, "must be base64; use stringData for plain text") : nil
        }
    }

    /// The names under which the Secrets of Kstone have the same values.
    private static let otherNames: [String: [String]] = [
        "ca.crt": ["ca.pem"], "tls.crt": ["client.pem"], "tls.key": ["client-key.pem"], "accessKeyID": ["secret-id"],
        "secretAccessKey": ["secret-key", "accessKeySecret"],
    ]

    /// The bytes of a value, also under the name that Kstone gives it; nil if it is missing or not base64.
    public func bytes(_ key: String) -> [UInt8]? {
        let text = data[key] ?? Self.otherNames[key]?.compactMap { data[$0] }.first { !$0.isEmpty }
        return text.flatMap { Base64.decode($0) }
    }

    /// Whether the API has hidden the values from the user who read this Secret.
    package var isMasked: Bool { data.values.contains(Base64.encode(Array(Self.mask.utf8))) }

    /// A value as text; nil if it is missing or not UTF-8.
    public func text(_ key: String) -> String? { bytes(key).flatMap { String(utf8File: $0) } }

    /// A clause about the first of these values that exists but is not UTF-8; nil if there is none.
    package func encodingProblem(of keys: [String]) -> String? {
        keys.first { text($0) == nil && bytes($0) != nil }.map {
            "has a value \"\($0)\" that is not UTF-8 text; save the value as UTF-8"
        }
    }

    /// A value of one line, such as a name or a password; nil if it is missing or not UTF-8.
    ///
    /// Line breaks at its end do not belong to it: `echo secret | base64` and Secrets made from files contain one.
    public func line(_ key: String) -> String? {
        guard let text = text(key) else { return nil }
        return String(text[..<(text.lastIndex { !$0.isNewline }.map { text.index(after: $0) } ?? text.startIndex)])
    }
}
