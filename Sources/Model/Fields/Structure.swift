/// An object with declared fields; its decoding, encoding, validation and documentation all use this one list.
public protocol Structure: FieldValue {
    /// Creates the structure with the default value of every field.
    init()

    /// The fields, in the order in which they are encoded and documented.
    static var fields: [Field<Self>] { get }
}

extension Structure {
    /// The schema of the object, from its fields.
    @_semantics("optimize.sil.specialize.generic.never")
    public static var schema: Schema {
        let blank = Self()
        return Schema(
            .object(
                fields: fields.map { field in
                    var schema = field.schema
                    if !field.isRequired, case .some(let value) = field.encode(blank), !value.isVacant {
                        schema.defaultValue = value
                    }
                    // A field that protects has no default: it gets its safe value, or keeps the stored one.
                    if schema.protection != nil { schema.defaultValue = .none }
                    return Schema.Property(
                        name: field.name, schema: schema, description: field.description, isRequired: field.isRequired)
                }))
    }

    /// Decodes an object and collects the problems of all unknown, missing and invalid fields.
    @_semantics("optimize.sil.specialize.generic.never")
    public static func decode(_ value: Value, _ decoding: inout Decoding) -> Self? {
        guard case .object(let members) = value else {
            decoding.mismatch(expected: "an object", found: value)
            return nil
        }
        let before = decoding.problems.count
        var result: Self = Self()
        var unread: Int = members.count
        // Documents that Lodestone wrote have the order of the fields.
        var next: Int = 0
        for field in Self.fields {
            let isNext: Bool = next < members.count && members.keys[next] == field.name
            guard let place = isNext ? next : unread > 0 ? members.keys.firstIndex(of: field.name) : nil else {
                if field.isRequired { field.decode(nil, &result, &decoding) }
                continue
            }
            (next, unread) = (place + 1, unread - 1)
            field.decode(members.values[place], &result, &decoding)
        }
        if unread > 0 { decoding.reject(unknown: members.keys, known: Self.fields.map(\.name), at: before) }
        return decoding.problems.count == before ? result : nil
    }

    /// The object; empty optional fields are left out, and defaults are included so that users see them.
    @_semantics("optimize.sil.specialize.generic.never")
    public var encoded: Value {
        let fields = Self.fields
        var (keys, values): ([String], [Value]) = ([], [])
        keys.reserveCapacity(fields.count)
        values.reserveCapacity(fields.count)
        for field in fields {
            guard let value = field.encode(self) else { continue }
            keys.append(field.name)
            values.append(value)
        }
        return .object(Value.Members(keys: keys, values: values))
    }

    /// The JSON of a structure whose field `name` is a long list, which is written last.
    ///
    /// A document needs several times the memory of its text, so only that of one element exists at a time.
    package func json<Element: Structure>(listing name: String, _ list: WritableKeyPath<Self, [Element]>) -> [UInt8] {
        var rest: Self = self
        rest[keyPath: list] = []
        let (others, elements): (Value.Members, [Element]) = (rest.encoded.members ?? [:], self[keyPath: list])
        guard !elements.isEmpty else { return Value.object(others).jsonBytes }
        var writer: JSONWriter = JSONWriter(pretty: false)
        writer.write(others, then: name, count: elements.count) { elements[$0].encoded }
        return writer.bytes
    }
}

/// A rule for the value of a field, which can also add limits to the schema.
public struct Rule<Content: FieldValue>: Sendable {
    let violation: @Sendable (Content) -> (FieldProblem.Reason, String)?
    let refine: @Sendable (inout Schema) -> Void

    /// Creates a rule from a function that returns the problem of a value, or nil.
    public init(
        refine: @escaping @Sendable (inout Schema) -> Void = { _ in },
        _ violation: @escaping @Sendable (Content) -> (FieldProblem.Reason, String)?
    ) {
        self.violation = violation
        self.refine = refine
    }

    /// Notes in the schema that admission refuses a change of the value.
    public static var immutable: Rule { Rule(refine: { $0.isImmutable = true }, { _ in nil }) }

    @inline(never)
    fileprivate static func violation(of rules: [Rule], by content: Content) -> (FieldProblem.Reason, String)? {
        for rule in rules {
            if let violation = rule.violation(content) { return violation }
        }
        return nil
    }
}

extension Rule where Content: FixedWidthInteger & Sendable {
    /// Notes in the schema that the record's validation allows only these numbers.
    public static func choices(_ numbers: [Content]) -> Rule {
        Rule(refine: { $0.choices = numbers.map { Int64(clamping: $0) } }, { _ in nil })
    }

    /// The number must be in a range.
    public static func range(_ range: ClosedRange<Content>) -> Rule {
        Rule {
            $0.minimum = Int64(clamping: range.lowerBound)
            $0.maximum = Int64(clamping: range.upperBound)
        } _: { value in
            range.contains(value)
                ? nil
                : (.invalid, "\(value) is out of range; it must be between \(range.lowerBound) and \(range.upperBound)")
        }
    }
}

extension Rule where Content == String {
    /// The text must not be empty.
    public static var nonEmpty: Rule {
        Rule { $0.isEmpty ? (.required, "must not be empty") : nil }
    }
}

extension Rule where Content: Collection {
    /// The list or object must not have more elements than the limit.
    public static func atMost(_ limit: Int) -> Rule {
        Rule { $0.count > limit ? (.invalid, "has \($0.count) elements; at most \(limit) are allowed") : nil }
    }
}

extension Rule where Content: RangeReplaceableCollection, Content.Element: FieldValue {
    /// Each element is owned by the client that wrote it; the key field identifies the element.
    public static func keyed(by key: String) -> Rule {
        Rule(refine: { $0.listType = .map(keys: [key]) }, { _ in nil })
    }

    /// Each element is owned by the client that wrote it; the value identifies the element.
    public static var set: Rule {
        Rule(refine: { $0.listType = .set }, { _ in nil })
    }
}

/// One field of a structure: its name, description and schema, and how it is decoded and encoded.
public final class Field<Root: Sendable>: Sendable {
    public let name: String
    public let description: String
    public let schema: Schema
    public let isRequired: Bool
    let decode: @Sendable (Value?, inout Root, inout Decoding) -> Void
    let encode: @Sendable (Root) -> Value?

    /// Creates a field that always has a value: the structure's default if it is not given.
    @_semantics("optimize.sil.specialize.generic.never")
    public convenience init<Content: FieldValue>(
        _ name: String, _ keyPath: any WritableKeyPath<Root, Content> & Sendable, _ description: String,
        required: Bool = false, _ rules: Rule<Content>...
    ) {
        let place: FieldPlace<Root, Content> = FieldPlace(keyPath)
        self.init(name, description, required, rules, { place.read(in: $0) { $0.encoded } }) {
            place.write($1, in: &$0)
        }
    }

    /// Creates a field that may have no value.
    ///
    /// With `keepsEmpty`, an empty value is stored, because it does not mean the same as no value.
    @_semantics("optimize.sil.specialize.generic.never")
    public convenience init<Content: FieldValue>(
        _ name: String, _ keyPath: any WritableKeyPath<Root, Content?> & Sendable, _ description: String,
        required: Bool = false, keepsEmpty: Bool = false, _ rules: Rule<Content>...
    ) {
        let place: FieldPlace<Root, Content?> = FieldPlace(keyPath)
        self.init(name, description, required, keepsEmpty: keepsEmpty, rules, { place.read(in: $0) { $0?.encoded } }) {
            place.write($1, in: &$0)
        }
    }

    /// Creates a field that may have no value, from the storage of its property wrapper.
    @_semantics("optimize.sil.specialize.generic.never")
    convenience init<Content: FieldValue>(
        _ name: String, indirect keyPath: any WritableKeyPath<Root, Indirect<Content>> & Sendable,
        _ description: String,
        _ rules: Rule<Content>...
    ) {
        let place: FieldPlace<Root, Indirect<Content>> = FieldPlace(keyPath)
        self.init(name, description, false, rules, { place.read(in: $0) { $0.encoded } }) { root, content in
            var field: Indirect<Content> = Indirect()
            field.wrappedValue = content
            place.write(field, in: &root)
        }
    }

    @_semantics("optimize.sil.specialize.generic.never")
    private init<Content: FieldValue>(
        _ name: String, _ description: String, _ required: Bool, keepsEmpty: Bool = false, _ rules: [Rule<Content>],
        _ read: @escaping @Sendable (Root) -> Value?, _ assign: @escaping @Sendable (inout Root, Content) -> Void
    ) {
        self.name = name
        self.description = description
        isRequired = required
        var schema = Content.schema
        for rule in rules {
            rule.refine(&schema)
        }
        self.schema = schema
        // A document without a required field could not be decoded again.
        let isKept = required || keepsEmpty
        encode = { root in
            guard let value = read(root), isKept || !value.isVacant else { return nil }
            return value
        }
        // Even a loop over no rules looks up their type at run time.
        let hasRules: Bool = !rules.isEmpty
        decode = { value, root, decoding in
            guard let value, !value.isNull else {
                if required { decoding.within(name) { $0.problem(.required, "must be given: \(description)") } }
                return
            }
            decoding.within(name) { decoding in
                guard let content = Content.decode(value, &decoding) else { return }
                if hasRules, let (reason, message) = Rule.violation(of: rules, by: content) {
                    return decoding.problem(reason, message)
                }
                assign(&root, content)
            }
        }
    }
}

extension Rule where Content == Duration {
    /// The duration must be in a range.
    public static func between(_ shortest: Duration, _ longest: Duration) -> Rule {
        Rule { value in
            value >= shortest && value <= longest
                ? nil
                : (
                    .invalid,
                    "\(value.goText) is out of range; it must be between \(shortest.goText) and \(longest.goText)"
                )
        }
    }
}
