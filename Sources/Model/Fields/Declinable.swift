/// A part of a spec that protects, in one of three states: set, declined with `enabled: false`, or absent.
///
/// Readers see an optional that has a value only if the part is set. A stored record lacks the part only if its owner
/// has never decided, because ``ResolvedRecord`` fills in what a write omits.
@propertyWrapper
public struct Declinable<Content: Structure>: FieldValue {
    private enum State: Sendable {
        case absent
        /// The document stays as it was written, so that a tool such as Argo CD finds its manifest in the record.
        case declined(document: Value)
        indirect case set(Content, saysEnabled: Bool)
    }

    private var state: State = .absent

    /// Creates a part that is absent.
    public init() {}

    /// Setting nil leaves a declined part declined, and makes any other absent.
    public var wrappedValue: Content? {
        get { if case .set(let content, _) = state { content } else { nil } }
        set {
            switch (newValue, state) {
            case (let content?, .set(_, let saysEnabled)): state = .set(content, saysEnabled: saysEnabled)
            case (let content?, _): state = .set(content, saysEnabled: false)
            case (nil, .set): state = .absent
            case (nil, _): break
            }
        }
    }

    public var projectedValue: Declinable {
        get { self }
        set { self = newValue }
    }

    /// Whether the owner has neither set nor declined the part.
    public var isAbsent: Bool { if case .absent = state { true } else { false } }

    public var isDeclined: Bool { if case .declined = state { true } else { false } }

    /// A part with `enabled: false`.
    public static var declined: Declinable { Declinable(.declined(document: Protection.refusal)) }

    init(_ content: Content) { state = .set(content, saysEnabled: false) }

    private init(_ state: State) { self.state = state }

    private static var declining: Protection.Declining {
        Content.fields.contains { $0.name == Protection.switchName } ? .bySwitchAlone : .bySwitch
    }

    /// The schema of the content with `enabled`; no field is required, because a declined part needs none.
    public static var schema: Schema {
        var schema: Schema = Content.schema
        let own: Schema.Property = Schema.Property(
            name: Protection.switchName, schema: Bool.schema,
            description: "False turns this off. A manifest that only omits it keeps what the record has.",
            isRequired: false)
        let others: [Schema.Property] = schema.properties.map {
            Schema.Property(name: $0.name, schema: $0.schema, description: $0.description, isRequired: false)
        }
        schema.shape = .object(fields: declining == .bySwitch ? [own] + others : others)
        schema.declining = declining
        return schema
    }

    public static func decode(_ value: Value, _ decoding: inout Decoding) -> Declinable? {
        let declining: Protection.Declining = declining
        guard declining == .bySwitch, let members = value.members else {
            return declining.holds(for: value) ? .declined : Content.decode(value, &decoding).map { Declinable($0) }
        }
        let before: Int = decoding.problems.count
        let names: [String] = Content.fields.map(\.name)
        let known: Value.Members = members.filter { names.contains($0) }
        if known.count < members.count {
            decoding.reject(unknown: members.keys, known: [Protection.switchName] + names, at: before)
        }
        var isEnabled: Bool?
        if let given = members[Protection.switchName], !given.isNull {
            isEnabled = decoding.within(Protection.switchName) { Bool.decode(given, &$0) }
        }
        guard isEnabled == false else {
            guard let content = Content.decode(.object(known), &decoding), decoding.problems.count == before else {
                return nil
            }
            return Declinable(.set(content, saysEnabled: isEnabled == true))
        }
        var unused: Content = Content()
        for field in Content.fields {
            if let given = known[field.name] { field.decode(given, &unused, &decoding) }
        }
        return decoding.problems.count == before ? Declinable(.declined(document: value)) : nil
    }

    public var encoded: Value {
        switch state {
        case .absent: return .null
        case .declined(let document): return document
        case .set(let content, let saysEnabled):
            var document: Value = content.encoded
            if saysEnabled { document[Protection.switchName] = true }
            return document
        }
    }

    /// Whether both have the same effect; settings beside `enabled: false` have none.
    public static func == (left: Declinable, right: Declinable) -> Bool {
        left.isDeclined == right.isDeclined && left.wrappedValue == right.wrappedValue
    }
}

extension Value.Members {
    fileprivate func filter(_ isWanted: (String) -> Bool) -> Value.Members {
        guard !keys.allSatisfy(isWanted) else { return self }
        var wanted: Value.Members = Value.Members()
        for (key, value) in self where isWanted(key) { wanted.append(key, value) }
        return wanted
    }
}
