import Model
import Store
import Transport

/// Query parameters with the rules of Kubernetes.
extension HTTPServerRequest {
    /// Whether a boolean parameter is true: a missing one, `false` and `0` are false; all other values, also an empty
    /// one, are true (apimachinery's `Convert_Slice_string_To_bool`).
    func isOn(_ name: String) -> Bool {
        guard let value = query(name) else { return false }
        return value != "0" && value.lowercased() != "false"
    }

    /// Returns a number; nil if the parameter is missing or empty.
    ///
    /// - Throws: `.badRequest` for a text that is no number, and for a number that is too small.
    func number(_ name: String, atLeast least: Int) throws(APIStatus) -> Int? {
        guard let text = query(name), !text.isEmpty else { return nil }
        guard let number = Int(text), (least...1_000_000_000).contains(number) else {
            throw APIStatus(.badRequest, "\(name): \"\(text)\" is not a number of at least \(least)")
        }
        return number
    }

    /// Returns a number of seconds; nil if the parameter is missing.
    ///
    /// - Throws: `.badRequest` for an invalid number.
    func seconds(_ name: String) throws(APIStatus) -> Duration? {
        guard let text = query(name), !text.isEmpty else { return nil }
        guard let seconds = Int64(text), (0...31_536_000).contains(seconds) else {
            throw APIStatus(.badRequest, "\(name) must be a number of seconds, not \"\(text)\"")
        }
        return .seconds(seconds)
    }

    /// Returns how long a watch may last; nil if the client leaves this to the server: 0 means the same as no timeout.
    func watchTimeout() throws(APIStatus) -> Duration? {
        let timeout = try seconds("timeoutSeconds")
        return timeout == Duration.zero ? nil : timeout
    }

    /// Returns the resource version; nil if it is missing, empty or 0, which all mean "any".
    ///
    /// - Throws: `.badRequest` for a text that is not a resource version.
    func resourceVersion() throws(APIStatus) -> Int64? {
        guard let text = query("resourceVersion"), !text.isEmpty else { return nil }
        guard let revision = Int64(text), revision >= 0 else {
            throw APIStatus(
                .badRequest, "resourceVersion: Invalid value: \"\(text)\": must be a resource version from this server")
        }
        return revision == 0 ? nil : revision
    }
}

extension StoreQuery {
    /// Creates the query of a list or watch.
    ///
    /// - Throws: `.badRequest` for invalid selectors, and for fields that the kind does not support in selectors.
    init(_ request: HTTPServerRequest, _ target: RecordTarget) throws(APIStatus) {
        let kind = target.kind.kind
        self.init(kind, namespace: target.namespace, name: target.name)
        do {
            labels = try LabelSelector(request.query("labelSelector") ?? "")
            fields = try FieldSelector(request.query("fieldSelector") ?? "")
        } catch {
            throw APIStatus(.badRequest, "\(error)")
        }
        for requirement in fields.requirements where !Self.selectable(kind).contains(requirement.field) {
            throw APIStatus(.badRequest, "field label not supported: \(requirement.field)")
        }
        // With its name, a record is found without reading all others.
        if let name = fields.requirements.first(where: { $0.field == "metadata.name" && !$0.isNegated }),
            self.name == nil
        {
            self.name = name.value
        }
        // A way back is a part of its migration, so only its name selects it.
        if kind == EtcdMigration.kind, self.name == nil {
            fields.requirements += FieldSelector(["spec.reverses.name": ""]).requirements
        }
    }

    /// Returns the fields that selectors of a kind can use, as in Kubernetes.
    private static func selectable(_ kind: Kind) -> Set<String> {
        let own: Set<String> =
            switch kind {
            case Event.kind:
                [
                    "involvedObject.kind", "involvedObject.name", "involvedObject.namespace", "involvedObject.uid",
                    "involvedObject.apiVersion", "involvedObject.resourceVersion", "involvedObject.fieldPath", "reason",
                    "type", "reportingComponent", "source.component",
                ]
            case Secret.kind: ["type"]
            case Namespace.kind: ["status.phase"]
            default: []
            }
        return own.union(["metadata.name", "metadata.namespace"])
    }
}
