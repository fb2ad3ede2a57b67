import Model
import Store

/// The action of a request, in the terms of access rules.
struct AccessAttributes: Sendable, Hashable {
    enum Target: Sendable, Hashable {
        /// Records of a kind, or a subresource; namespace and name are empty if the action covers more than one.
        case resource(group: String, plural: String, subresource: String, namespace: String, name: String)
        /// A path that is not a record.
        case path(String)
    }

    /// The verb, as in Kubernetes: `get`, `list`, `create` and so on.
    let verb: String
    let target: Target

    init(_ verb: String, path: String) {
        self.verb = verb
        target = .path(path)
    }

    /// The action that only a rule for all verbs on all resources in all namespaces allows.
    static let everything: AccessAttributes = AccessAttributes("*", group: "*", plural: "*")

    init(
        _ verb: String, group: String, plural: String, subresource: String = "", namespace: String = "",
        name: String = ""
    ) {
        self.verb = verb
        target = .resource(
            group: group, plural: plural, subresource: subresource, namespace: namespace, name: name)
    }

    init(_ verb: AccessVerb, _ kind: Kind, namespace: String = "", name: String = "", subresource: String = "") {
        self.init(
            verb.rawValue, group: kind.group, plural: kind.plural, subresource: subresource, namespace: namespace,
            name: name)
    }

    init(_ verb: AccessVerb, _ id: RecordID) { self.init(verb, id.kind, namespace: id.namespace, name: id.name) }

    /// The namespace of the action; empty for all namespaces, and for objects without a namespace.
    var namespace: String {
        if case .resource(_, _, _, let namespace, _) = target { namespace } else { "" }
    }

    /// Returns the refusal of the action, in the words of Kubernetes, which people and programs know.
    ///
    /// - Parameters:
    ///   - user: The user who was refused.
    ///   - reason: An additional reason, if there is one.
    /// - Returns: The refusal.
    func refusal(of user: String, because reason: String? = nil) -> APIStatus {
        let more = reason.map { ": \($0)" } ?? ""
        switch target {
        case .path(let path):
            return APIStatus(.forbidden, "forbidden: User \"\(user)\" cannot \(verb) path \"\(path)\"\(more)")
        case .resource(let group, let plural, let subresource, let namespace, let name):
            let qualified = group.isEmpty ? plural : "\(plural).\(group)"
            let resource = subresource.isEmpty ? plural : "\(plural)/\(subresource)"
            let scope = namespace.isEmpty ? "at the cluster scope" : "in the namespace \"\(namespace)\""
            return APIStatus(
                .forbidden,
                "\(qualified) \(name.isEmpty ? "" : "\"\(name)\" ")is forbidden: User \"\(user)\" cannot \(verb) "
                    + "resource \"\(resource)\" in API group \"\(group)\" \(scope)\(more)",
                details: APIStatus.Details(name: name, group: group, kind: plural))
        }
    }
}
