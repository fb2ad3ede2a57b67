import Model

/// A record of another operator, which remembers the fields that a conversion has read.
///
/// Every other field gets a warning, so a conversion cannot drop one in silence, not even one that it does not know.
struct ForeignRecord {
    /// A remark about a field.
    struct Remark: Equatable {
        let path: FieldPath
        let message: String
    }

    /// The fields of `metadata` that a server sets.
    private static let serverFields: [String] = [
        "uid", "resourceVersion", "generation", "creationTimestamp", "managedFields", "selfLink",
    ]

    private let document: Value
    private var read: Set<FieldPath> = ["apiVersion", "kind", "metadata.name", "metadata.namespace"]
    private var remarks: [Remark] = []
    /// The namespace; that of the command if the record has none.
    let namespace: String
    /// The mistakes that prevent the conversion.
    private(set) var problems: [Remark] = []

    init(_ document: Value, namespace: String) {
        self.document = document
        let own = document[path: "metadata", "namespace"]?.string ?? ""
        self.namespace = own.isEmpty ? namespace : own
    }

    var name: String { document[path: "metadata", "name"]?.string ?? "" }

    // MARK: Reading

    /// The value of a field, which does not count as read; nil if it is missing or empty.
    subscript(path: FieldPath) -> Value? {
        let found = path.steps.reduce(Optional(document)) { value, step in
            guard case .member(let key) = step else { return nil }
            return value?[key]
        }
        return found?.isVacant == false ? found : nil
    }

    /// Reads a field with everything in it.
    @discardableResult
    mutating func take(_ path: FieldPath) -> Value? {
        read.insert(path)
        return self[path]
    }

    mutating func text(_ path: FieldPath) -> String? { take(path, "text; put it in quotes", \.string) }

    mutating func integer(_ path: FieldPath) -> Int64? { take(path, "a whole number", \.integer) }

    mutating func bool(_ path: FieldPath) -> Bool? { take(path, "true or false", \.bool) }

    mutating func list(_ path: FieldPath) -> [Value] { take(path, "a list", \.array) ?? [] }

    private mutating func take<Content>(
        _ path: FieldPath, _ type: String, _ content: (Value) -> Content?
    ) -> Content? {
        guard let value = take(path) else { return nil }
        let result = content(value)
        if result == nil { reject(path, "must be \(type)") }
        return result
    }

    /// Reads a field that contains a document as text, such as an annotation with JSON.
    mutating func nested<Result>(
        _ path: FieldPath, _ body: (inout ForeignRecord) -> Result?
    ) -> Result? {
        guard let text = text(path) else { return nil }
        guard let value = try? Value(json: Array(text.utf8)), value.members != nil else {
            reject(path, "is not a JSON object; check its quotes, commas and braces")
            return nil
        }
        var inner = ForeignRecord(value, namespace: namespace)
        let result = body(&inner)
        func outer(_ remark: Remark) -> Remark {
            Remark(path: FieldPath(path.steps + remark.path.steps), message: remark.message)
        }
        remarks += inner.warnings.map(outer)
        problems += inner.problems.map(outer)
        return result
    }

    /// Reads the name, the labels, and the annotations that were not read before.
    mutating func metadata(name: String? = nil) -> Value {
        var metadata: Value = ["name": .string(name ?? self.name), "namespace": .string(namespace)]
        metadata["labels"] = take("metadata.labels")
        for (key, value) in self["metadata.annotations"]?.members ?? [:] {
            let path = FieldPath("metadata.annotations").appending(key)
            // kubectl's copy of the manifest describes the other kind.
            if read.insert(path).inserted, key != "kubectl.kubernetes.io/last-applied-configuration" {
                metadata.set(FieldPath("annotations").appending(key), value)
            }
        }
        let state = (Self.serverFields.map { FieldPath("metadata").appending($0) } + ["status"]).filter {
            take($0) != nil
        }
        if let first = state.first {
            let others = state.dropFirst().map(\.description).joined(separator: ", ")
            warn(first, "is state of the other server and is left out" + (others.isEmpty ? "" : "; so are \(others)"))
        }
        return metadata
    }

    // MARK: Remarks

    /// Adds a warning about a field, which then counts as read.
    mutating func warn(_ path: FieldPath, _ message: String) {
        read.insert(path)
        note(path, message)
    }

    /// Adds a warning about an object whose fields are still checked one by one.
    mutating func note(_ path: FieldPath, _ message: String) {
        remarks.append(Remark(path: path, message: message))
    }

    /// Adds a mistake.
    mutating func reject(_ path: FieldPath, _ message: String) {
        if !problems.contains(where: { $0.path == path }) { problems.append(Remark(path: path, message: message)) }
    }

    /// The warnings of the conversion, and one for each field that it has not read.
    var warnings: [Remark] {
        remarks + unread(document, at: FieldPath()).map { Remark(path: $0, message: "has no counterpart; left out") }
    }

    /// The outermost fields with content of which nothing was read.
    private func unread(_ value: Value, at path: FieldPath) -> [FieldPath] {
        guard !value.isVacant, !read.contains(path) else { return [] }
        guard let members = value.members else { return [path] }
        let inner = members.flatMap { unread($0.value, at: path.appending($0.key)) }
        let isTouched = path.steps.count < 2 || read.contains { $0.steps.starts(with: path.steps) }
        return isTouched || inner.isEmpty ? inner : [path]
    }
}

extension Value {
    /// Sets a field and creates the objects around it; nil changes nothing.
    mutating func set(_ path: FieldPath, _ value: Value?) {
        guard let value else { return }
        guard case .member(let key)? = path.steps.first else {
            self = value
            return
        }
        var inner = self[key] ?? [:]
        inner.set(FieldPath(Array(path.steps.dropFirst())), value)
        self[key] = inner
    }

    /// Sets a field to a text; nil changes nothing.
    mutating func set(_ path: FieldPath, text: String?) { set(path, text.map { .string($0) }) }
}
