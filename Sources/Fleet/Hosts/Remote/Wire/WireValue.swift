import Model

/// A value that the controller and the agent of a machine exchange as JSON.
///
/// A reader ignores unknown fields. A call whose meaning changes belongs in `HostCalls.needingSupportedVersion`.
protocol WireValue: Sendable {
    /// Reads a value; nil stands for a missing one.
    ///
    /// - Throws: `WireError` if it is missing or has another form.
    static func read(_ value: Value?) throws(WireError) -> Self

    /// The value as JSON; null stands for a missing one.
    var written: Value { get }
}

/// A message that does not have the expected form.
struct WireError: Error, Equatable, CustomStringConvertible {
    /// What is wrong, as a clause.
    var description: String

    /// Creates the error for a value of the wrong type.
    init(expected: String, found: Value?) {
        description = "\(expected) was expected instead of \(found?.typeName ?? "nothing")"
    }

    init(_ description: String) {
        self.description = description
    }
}

/// A value with named fields: one list both reads and writes them.
protocol WireRecord: WireValue {
    /// A value whose fields are all replaced when it is read.
    static var blank: Self { get }

    /// The fields, in the order in which they are written.
    static var fields: [WireField<Self>] { get }
}

extension WireRecord {
    static func read(_ value: Value?) throws(WireError) -> Self {
        guard let members = value?.members else { throw WireError(expected: "an object", found: value) }
        var result = blank
        for field in fields {
            do { try field.read(members[field.name], &result) } catch { throw WireError("\(field.name): \(error)") }
        }
        return result
    }

    var written: Value {
        var members = Value.Members()
        for field in Self.fields {
            let value = field.write(self)
            if value != .null { members.append(field.name, value) }
        }
        return .object(members)
    }
}

/// A field of a ``WireRecord``.
///
/// This is no `Field` of a `Structure`, because an upgrade needs the bytes that running agents read and write, and that
/// the homes of members store (`MemberOrder`). Those bytes have times in nanoseconds and IDs of 64 bits, both beyond
/// the numbers that a `Field` accepts, and states as lists. A missing field is an error here, and never a default. A type
/// that is a `Structure` keeps its own list (`WireStructure`).
struct WireField<Root>: Sendable {
    let name: String
    let read: @Sendable (Value?, inout Root) throws -> Void
    let write: @Sendable (Root) -> Value

    init<Content: WireValue>(_ name: String, _ path: any WritableKeyPath<Root, Content> & Sendable) {
        self.name = name
        read = { $1[keyPath: path] = try Content.read($0) }
        write = { $0[keyPath: path].written }
    }
}

/// A list whose first element names its form, such as the case of an enumeration; further elements are ignored.
struct WireParts {
    let name: String
    private var rest: ArraySlice<Value>

    /// Starts to read a list.
    init(_ value: Value?) throws(WireError) {
        guard let elements = value?.array, let name = elements.first?.string else {
            throw WireError(expected: "a list with a name", found: value)
        }
        self.name = name
        rest = elements.dropFirst()
    }

    /// Reads the next element.
    mutating func next<Content: WireValue>(_ type: Content.Type = Content.self) throws(WireError) -> Content {
        let element = rest.popFirst()
        return try Content.read(element == .null ? nil : element)
    }

    static func write<each Content: WireValue>(_ name: String, _ contents: repeat each Content) -> Value {
        var elements: [Value] = [.string(name)]
        repeat elements.append((each contents).written)
        return .array(elements)
    }
}
