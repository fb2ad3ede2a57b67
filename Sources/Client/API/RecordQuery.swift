import Model
import Transport

/// The selection of records for a request, and its API path.
struct RecordQuery: Sendable, Hashable {
    var kind: Kind
    /// The namespace; nil for all namespaces, and for kinds without namespaces.
    var namespace: String?
    /// The name; nil for all records.
    var name: String?
    /// A Kubernetes label selector, such as `team=a`.
    var labelSelector: String?
    /// A Kubernetes field selector, such as `involvedObject.name=orders`.
    var fieldSelector: String?

    init(_ kind: Kind, namespace: String?, name: String? = nil) {
        self.kind = kind
        self.namespace = kind.isNamespaced ? namespace : nil
        self.name = name
    }

    /// Selects the events about a record.
    ///
    /// - Parameters:
    ///   - kind: The kind of the record.
    ///   - name: Its name.
    ///   - namespace: Its namespace; nil for all. The events of a record without a namespace are always in `default`.
    /// - Returns: The query for the events.
    static func events(about kind: Kind, named name: String, in namespace: String?) -> RecordQuery {
        var query = RecordQuery(Event.kind, namespace: kind.isNamespaced ? namespace : "default")
        query.fieldSelector = "involvedObject.kind=\(kind.name),involvedObject.name=\(name)"
        return query
    }

    /// The API path of the named record, or of the collection if no name is given.
    var path: String { name.map { "\(collectionPath)/\(PercentEncoding.encode($0))" } ?? collectionPath }

    /// The API path of all records of the kind in the namespace.
    var collectionPath: String {
        let group = kind.group.isEmpty ? "/api/\(kind.version)" : "/apis/\(kind.group)/\(kind.version)"
        return group + (namespace.map { "/namespaces/\(PercentEncoding.encode($0))" } ?? "") + "/\(kind.plural)"
    }

    /// The URL parameters for the selectors.
    var selection: [(String, String)] {
        var parameters: [(String, String)] = []
        if let labelSelector { parameters.append(("labelSelector", labelSelector)) }
        if let fieldSelector { parameters.append(("fieldSelector", fieldSelector)) }
        return parameters
    }

    /// The same selection as a query for a collection.
    ///
    /// Only collections can be watched, also for a single record.
    var asCollection: RecordQuery {
        guard let name else { return self }
        var query = self
        query.name = nil
        query.fieldSelector = "metadata.name=\(name)"
        return query
    }
}
