/// A written document with a value for each field that protects; omission never lowers protection.
///
/// - In a new record, or in a part that a record gets now, an omitted field gets its safe value.
/// - Otherwise it keeps the stored value. If the record has none, as one of release 1.3 may, it stays absent.
/// - So only an explicit value lowers protection.
///
/// Fields declare this with the rule `protects`. Every write of the API passes through here before it is validated.
public struct ResolvedRecord: Sendable {
    /// A field that the write omits, and that keeps its value.
    public struct KeptField: Sendable, Hashable {
        public let path: FieldPath
        /// What would end the protection, such as `spec.tls.enabled: false`.
        public let lowering: String
        /// The clause that replaces the advice on lowering.
        public var reason: String?

        /// The sentence for a user; `subject` names the records, with the verb.
        public func notice(_ subject: String = "the record keeps") -> String {
            "\(subject) \(path), " + (reason ?? "although it is omitted; to lower it, set \(lowering)")
        }
    }

    public internal(set) var document: Value
    /// Without the fields that have nothing to lower.
    public internal(set) var kept: [KeptField] = []
    /// A merge patch that lowers the fields which were kept, as far as one value does.
    package private(set) var lowering: Value = [:]
    /// Settings that are added to a part which stays off.
    public private(set) var problems: [FieldProblem] = []
    /// Whether the safe values for Local clusters apply.
    private let isLocal: Bool

    /// Takes a document of a kind without fields that protect.
    init(_ document: Value) {
        self.document = document
        isLocal = false
    }

    /// Resolves the spec of a document; `stored` is nil for a new one.
    ///
    /// What is invalid stays for the validation.
    init(_ document: Value, replacing stored: Value?, spec schema: Schema, isLocal: Bool) {
        self.document = document
        self.isLocal = isLocal
        guard let spec = document["spec"] else { return }
        let resolved: Value = resolve(spec, replacing: stored?["spec"], schema, at: "spec")
        self.document["spec"] = resolved
    }

    private mutating func resolve(_ given: Value, replacing stored: Value?, _ schema: Schema, at path: FieldPath)
        -> Value
    {
        guard given.members != nil else { return given }
        let wasDeclined: Bool = stored.map(schema.declining.holds) ?? false
        guard !schema.declining.holds(for: given) else {
            if wasDeclined, let stored { refuseAdditions(to: stored, in: given, at: path) }
            return given
        }
        let former: Value? = wasDeclined ? .none : stored
        var result: Value = given
        for property in schema.properties where property.schema.protection != nil || property.schema.isObject {
            let value: Value? = resolve(property, in: given, replacing: former, at: path.appending(property.name))
            result[property.name] = value
        }
        return result
    }

    /// The value of one field of an object; `stored` is the former object.
    private mutating func resolve(
        _ property: Schema.Property, in object: Value, replacing stored: Value?, at path: FieldPath
    ) -> Value? {
        let schema: Schema = property.schema
        let given: Value? = object[given: property.name]
        let former: Value? = stored?[given: property.name]
        guard let protection = schema.protection else {
            return given.map { resolve($0, replacing: former, schema, at: path) }
        }
        if let name = protection.alternative, let other = object[given: name], other != false {
            // A patch that names the alternative replaces a safe value, which its author never wrote.
            let isNew: Bool = stored?[given: name].map { $0 == false } ?? true
            return isNew && given == protection.safe && given == former ? .none : given
        }
        // A server-side apply leaves an empty object behind when it removes the last field.
        if let given, given != [:] || former == .none || former.map(schema.declining.holds) == true {
            guard let key = protection.elementKey else { return resolve(given, replacing: former, schema, at: path) }
            return resolve(list: given, replacing: former?.array ?? [], by: key, schema, at: path)
        }
        if let former { return keep(former, schema, at: path) }
        guard stored == .none, isLocal || !protection.isLocalOnly else { return .none }
        return protection.safe.map { resolve($0, replacing: .none, schema, at: path) }
    }

    private mutating func keep(_ stored: Value, _ schema: Schema, at path: FieldPath) -> Value? {
        if schema.declining.holds(for: stored) { return stored }
        let lowest: Value? = schema.protection?.lowering
        // Without the field, a switch has its default, which protects at least as much.
        guard stored != lowest else { return stored == false ? .none : .some(stored) }
        if let lowest {
            let setting: String = lowest == Protection.refusal ? "\(path).enabled: false" : "\(path): \(lowest.json)"
            kept.append(KeptField(path: path, lowering: setting))
            lowering = lowering.merging(patch: path.patch(to: lowest))
        } else if let example = schema.protection?.example {
            kept.append(KeptField(path: path, lowering: "another value, such as \(path).\(example)"))
        }
        var value: Value = stored
        for property in schema.properties where property.schema.grantsAccess { value[property.name] = .none }
        return value
    }

    /// An empty list ends all elements; otherwise those that are omitted stay.
    private mutating func resolve(
        list: Value, replacing stored: [Value], by key: String, _ schema: Schema, at path: FieldPath
    ) -> Value {
        guard let given = list.array, !given.isEmpty, let element = schema.element else { return list }
        var result: [Value] = []
        for (index, one) in given.enumerated() {
            let former: Value? = stored.first { $0[key] == one[key] }
            result.append(resolve(one, replacing: former, element, at: path.appending(index)))
        }
        for one in stored where !element.declining.holds(for: one) && !given.contains(where: { $0[key] == one[key] }) {
            let entry: String = "{\(key): \(one[key]?.string ?? ""), enabled: false}"
            kept.append(KeptField(path: path.appending(result.count), lowering: "\(entry) in \(path)"))
            result.append(one)
        }
        return .array(result)
    }

    /// A patch that adds settings to a declined part is meant to turn it on, and would leave it off in silence.
    private mutating func refuseAdditions(to stored: Value, in given: Value, at path: FieldPath) {
        guard let added = given.members?.keys.first(where: { stored[$0] == .none }) else { return }
        problems.append(
            FieldProblem(
                path.appending(added), .forbidden,
                "has no effect while \(path).enabled is false; also set enabled: true, or remove it"))
    }
}

extension Schema {
    fileprivate var isObject: Bool { if case .object = shape { true } else { false } }
}

extension FieldPath {
    /// The merge patch that sets this field; it is empty for a field in a list, which no such patch can name.
    fileprivate func patch(to value: Value) -> Value {
        var patch: Value = value
        for step in steps.reversed() {
            guard case .member(let name) = step else { return [:] }
            patch = [name: patch]
        }
        return patch
    }
}
