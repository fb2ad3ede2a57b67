package import Model

/// How the fields of a value are owned: together, or one by one.
package indirect enum FieldShape: Sendable {
    /// The value has one owner: numbers, texts, and lists whose elements have no identity.
    case whole
    /// Each declared field has its own owner.
    case object([String: Property])
    /// Each key of the map has its own owner.
    case map(of: FieldShape)
    /// Each element has its own owner; elements are identified by some of their fields.
    case list(of: FieldShape, keys: [String])
    /// Each element has its own owner; elements are identified by their value.
    case set

    package struct Property: Sendable {
        let shape: FieldShape
        /// The server's default.
        let defaultValue: Value?
        /// Whether the field protects, so that it keeps its value if a write omits it.
        let isKept: Bool

        package init(_ shape: FieldShape, defaultValue: Value? = nil, isKept: Bool = false) {
            self.shape = shape
            self.defaultValue = defaultValue
            self.isKept = isKept
        }
    }

    package init(_ schema: Schema) {
        switch (schema.shape, schema.listType) {
        case (.object(let fields), _):
            self = .object(
                Dictionary(
                    fields.map {
                        (
                            $0.name,
                            Property(
                                FieldShape($0.schema), defaultValue: $0.schema.defaultValue,
                                isKept: $0.schema.protection != nil)
                        )
                    }
                ) { first, _ in first })
        case (.map(let element), _): self = .map(of: FieldShape(element))
        case (.array, .set): self = .set
        case (.array(let element), .map(let keys)): self = .list(of: FieldShape(element), keys: keys)
        default: self = .whole
        }
    }

    /// Metadata that the server sets; it has no owner (Kubernetes excludes the same fields).
    private static let serverFields = [
        "name", "generateName", "namespace", "uid", "resourceVersion", "generation", "creationTimestamp",
        "deletionTimestamp", "managedFields",
    ]

    /// Returns the shape of a kind's records without the fields that cannot be written.
    ///
    /// It covers either the record itself or its status.
    package static func record(_ schema: Schema, ofStatus: Bool) -> FieldShape {
        guard case .object(var properties) = FieldShape(schema) else { return .whole }
        properties = properties.filter { ($0.key == "status") == ofStatus }
        if ofStatus {
            // Metadata is merged, but a write of the status owns none of it.
            properties["metadata"] = Property(.object([:]))
        } else if case .object(var metadata)? = properties["metadata"]?.shape {
            for field in serverFields {
                metadata[field] = nil
            }
            properties["metadata"] = Property(.object(metadata))
        }
        return .object(properties)
    }

    /// Returns the parts of a value, with the step to each part; nil if the value has one owner.
    ///
    /// Undeclared members are left out; validation removes or rejects them.
    func parts(of value: Value) -> [(step: FieldStep, value: Value, shape: FieldShape)]? {
        switch (self, value) {
        case (.object(let properties), .object(let members)):
            members.compactMap { key, value in
                properties[key].map { (.member(key), value, $0.shape) }
            }
        case (.map(let shape), .object(let members)):
            members.map { key, value in (.member(key), value, shape) }
        case (.list(let shape, let keys), .array(let elements)):
            elements.map { (.element($0, keys: keys), $0, shape) }
        case (.set, .array(let elements)):
            elements.map { (.element($0), $0, .whole) }
        default: nil
        }
    }

    /// Returns the fields that a manager owns after applying a value (`ToFieldSet` in Kubernetes' structured merge):
    /// values, keys of maps and elements of lists, but not the objects around declared fields.
    package func fields(of value: Value) -> FieldSet {
        guard let parts = parts(of: value) else { return FieldSet(isOwned: true) }
        var isDeclared = false
        if case .object = self { isDeclared = true }
        var set = FieldSet()
        for part in parts {
            var own = part.shape.fields(of: part.value)
            if !isDeclared || part.value.members?.isEmpty == true {
                own.isOwned = true
            }
            set[part.step] = set[part.step].union(own)
        }
        return set
    }
}
