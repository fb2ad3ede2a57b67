public import Model

/// A validated record from a file, with the lines of its fields.
public struct Manifest: Sendable {
    public let kind: RegisteredKind
    /// The record as in the file, with its namespace added.
    public let document: Value
    /// The record with all defaults, as the server stores it.
    public let normalised: Value
    public let file: String
    private let source: SourceNode

    init(kind: RegisteredKind, document: Value, normalised: Value, file: String, source: SourceNode) {
        self.kind = kind
        self.document = document
        self.normalised = normalised
        self.file = file
        self.source = source
    }

    /// The record's name; empty if the server generates one.
    public var name: String { document[path: "metadata", "name"]?.string ?? "" }

    /// The record's namespace; empty for kinds without one.
    public var namespace: String { document[path: "metadata", "namespace"]?.string ?? "" }

    /// Whether the file has the record of another operator in this place.
    public var isConverted: Bool { source["apiVersion"]?.value != document["apiVersion"] }

    /// The first line of the record, from 1.
    public var line: Int { source.line }

    /// The line of a field, or of the nearest enclosing object or list if the file does not contain the field.
    public func line(of path: FieldPath) -> Int { source.line(of: path) }

    /// The kind and name for messages: `EtcdCluster "orders"`.
    public var displayName: String { Self.displayName(kind: kind.kind.name, source: source) }

    /// A problem that another component found, such as the server, with the line of the field in the file.
    public func problem(at path: FieldPath, _ message: String) -> ManifestProblem {
        ManifestProblem(file: file, line: line(of: path), record: displayName, path: path, message: message)
    }

    static func displayName(kind: String, source: SourceNode) -> String {
        let name = source["metadata"]?["name"]?.value.string ?? source["metadata"]?["generateName"]?.value.string
        return name.map { "\(kind) \"\($0)\"" } ?? kind
    }
}
