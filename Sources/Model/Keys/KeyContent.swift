/// The value of a key, as the API returns it: decoded, masked, and in parts.
public struct KeyContent: Structure {
    public var entry = KeyEntry()
    public var revision: Int64 = 0
    /// The size of the stored value in bytes.
    public var size = 0
    public var type = ""
    public var format = KeyFormat.raw
    public var isMasked = false
    /// The content as text; nil if it is bytes.
    public var text: String?
    /// The content as bytes in base64; nil if it is text.
    public var bytes: String?
    /// The position of the next part; nil at the end.
    public var next: Int?
    /// The earlier versions of the key, newest first, if they were requested.
    public var history: [KeyVersion] = []
    /// Why the history ends; empty at the creation of the key.
    public var historyEnd = ""
    /// The revision that deleted the key; nil if the key exists.
    public var deleteRevision: Int64?
    /// The state that was read; nil if the cluster was asked.
    public var source: PastSource?

    public init() {}

    public static let fields: [Field<KeyContent>] = [
        Field("entry", \.entry, "The key, with its revisions."),
        Field("revision", \.revision, "The revision at which the value was read."),
        Field("size", \.size, "The size of the stored value in bytes."),
        Field("type", \.type, "What the stored value is, such as \"Pod (v1), Kubernetes protobuf\"."),
        Field("format", \.format, "The form of this content."),
        Field("masked", \.isMasked, "Whether values are masked."),
        Field("text", \.text, "The content as text.", keepsEmpty: true),
        Field("bytes", \.bytes, "The content as bytes in base64."),
        Field("next", \.next, "The offset of the next part. It is missing at the end."),
        Field("history", \.history, "The versions of the key, newest first."),
        Field("historyEnd", \.historyEnd, "Why the history ends before the creation of the key."),
        Field(
            "deleteRevision", \.deleteRevision, "The revision that deleted the key. It is missing if the key exists."),
        Field("source", \.source, "The state that was read from backups. It is missing if the cluster was asked."),
    ]
}

/// The forms in which a value can be read.
public enum KeyFormat: String, Choice, Hashable {
    /// A Kubernetes object or a JSON document as YAML.
    case yaml
    /// The same as JSON.
    case json
    /// The stored bytes.
    case raw
}

public struct KeyVersion: Structure {
    public var version: Int64 = 0
    public var modRevision: Int64 = 0
    /// When the controller received it; nil if the change log does not contain it.
    public var time: Timestamp?
    public var isDeleted: Bool = false

    public init() {}

    public init(version: Int64, modRevision: Int64) {
        self.version = version
        self.modRevision = modRevision
    }

    public static let fields: [Field<KeyVersion>] = [
        Field("version", \.version, "The number of writes since the creation of the key."),
        Field("modRevision", \.modRevision, "The revision that wrote it."),
        Field("time", \.time, "When the controller received it, if the change log contains it."),
        Field("deleted", \.isDeleted, "Whether the revision deleted the key."),
    ]
}
