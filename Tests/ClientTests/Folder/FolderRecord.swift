/// A manifest of a ``RandomFolder``, as plain text that shares no code with the product.
struct FolderRecord {
    enum Kind: String, CaseIterable {
        case namespace = "Namespace"
        case secret = "Secret"
        case cluster = "EtcdCluster"
        case inspection = "EtcdInspection"
        case backup = "EtcdBackup"
        case migration = "EtcdMigration"
        case gateway = "EtcdGateway"
        case policy = "EtcdTrafficPolicy"
        case notifier = "EtcdNotifier"
        case role = "Role"
        case binding = "RoleBinding"

        var isNamespaced: Bool { ![.namespace, .notifier, .role, .binding].contains(self) }

        /// The field that names another record, and the kind of that record.
        var reference: (field: String, kind: Kind)? {
            switch self {
            case .inspection, .backup, .gateway: ("spec.clusterRef.name", .cluster)
            case .migration: ("spec.sourceRef.name", .cluster)
            case .policy: ("spec.gatewayRef.name", .gateway)
            case .binding: ("spec.role", .role)
            case .namespace, .secret, .cluster, .notifier, .role: nil
            }
        }

        /// An optional field that can change, and values other than its default.
        var setting: (field: String, values: [String])? {
            switch self {
            case .secret: ("data.extra", ["b25l", "dHdv"])
            case .cluster: ("spec.holdLimit", ["2s", "30s"])
            case .inspection: ("spec.historyLimit", ["5", "50"])
            case .gateway: ("spec.replicas", ["2", "3"])
            case .policy: ("spec.mode", ["Enforce"])
            case .notifier: ("spec.severity", ["Info", "Critical"])
            case .namespace, .backup, .migration, .role, .binding: nil
            }
        }

        fileprivate func requiredFields(of name: String) -> [String: String] {
            switch self {
            case .secret: ["data.url": "dXJs"]
            case .cluster: ["spec.version": "3.5.30"]
            case .inspection: ["spec.type": "Health"]
            case .migration: ["spec.destinationRef.name": "\(name)-copy"]
            case .notifier: ["spec.slack.urlSecretRef.name": "slack"]
            case .role: ["spec.rules": "[{verbs: [get], resources: [events]}]"]
            case .binding: ["spec.subjects": "[{kind: User, name: ann}]"]
            case .namespace, .backup, .gateway, .policy: [:]
            }
        }
    }

    struct Name: Hashable, CustomStringConvertible {
        let kind: Kind
        let namespace: String
        let name: String

        var description: String { "\(kind.rawValue) \(namespace)/\(name)" }
    }

    static let labelPrefix = "metadata.labels."

    let id: Name
    /// The values as YAML, by the dotted paths of their fields.
    var fields: [String: String]
    var file = "a.yaml"

    init(_ kind: Kind, _ name: String, in namespace: String, naming target: String? = nil) {
        id = Name(kind: kind, namespace: kind.isNamespaced ? namespace : "", name: name)
        fields = kind.requiredFields(of: name)
        fields["apiVersion"] = [.namespace, .secret].contains(kind) ? "v1" : "lodestone.dev/v1alpha1"
        fields["kind"] = kind.rawValue
        fields["metadata.name"] = name
        fields["metadata.namespace"] = kind.isNamespaced ? namespace : nil
        fields["metadata.labels.repo"] = "fleet"
        if let reference = kind.reference { fields[reference.field] = target }
    }

    /// The record that this one names.
    var target: Name? {
        guard let reference = id.kind.reference, let name = fields[reference.field] else { return nil }
        return Name(kind: reference.kind, namespace: id.namespace, name: name)
    }

    /// The labels and annotations besides the label of the folder.
    var marks: [String] {
        fields.keys.filter { $0.hasPrefix("metadata.annotations.") || $0.hasPrefix(Self.labelPrefix) }
            .filter { $0 != "metadata.labels.repo" }.sorted()
    }

    /// The lines of the manifest, each with the path of its field.
    var lines: [(field: String, text: String)] {
        var lines: [(field: String, text: String)] = []
        for (field, value) in fields.sorted(by: { $0.key < $1.key }) {
            let steps = field.split(separator: ".")
            for (depth, step) in steps.enumerated() {
                let path = steps[...depth].joined(separator: ".")
                guard !lines.contains(where: { $0.field == path }) else { continue }
                let indent = String(repeating: "  ", count: depth)
                lines.append((path, path == field ? "\(indent)\(step): \(value)" : "\(indent)\(step):"))
            }
        }
        return lines
    }
}
