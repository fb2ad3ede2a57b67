import Manifests
import Model

/// The format in which a command prints records.
enum OutputFormat: String, OptionValue, CaseIterable {
    /// One line for each record.
    case table
    /// One line for each record, with further columns.
    case wide
    case json
    case yaml
    /// One line for each record: `kind/name`.
    case name

    /// Whether the format shows complete records.
    var isDocument: Bool { self == .json || self == .yaml }

    /// Returns a document in this format, which must be JSON or YAML.
    func text(of document: Value) -> String {
        self == .yaml ? document.yaml : document.prettyJSON + "\n"
    }
}

extension Value {
    /// Returns records as one document with `kind: List`, as kubectl does.
    static func list(of records: [Value]) -> Value {
        ["apiVersion": "v1", "kind": "List", "metadata": [:], "items": .array(records)]
    }

    /// The kind and name of a record, as commands accept them: `etcdcluster/orders`.
    var reference: String {
        "\(self["kind"]?.string?.lowercased() ?? "")/\(self[path: "metadata", "name"]?.string ?? "")"
    }
}
