/// The state while a record is decoded from a document: the present position and the problems found so far.
public struct Decoding: Sendable {
    public private(set) var path = FieldPath()
    public private(set) var problems: [FieldProblem] = []

    /// Whether unknown fields are left out, as between programs whose versions can differ.
    public private(set) var ignoresUnknownFields: Bool = false

    /// Starts at the root of a record.
    public init() {}

    /// Starts at the root of a document from another program of Lodestone, which may be newer.
    public static var ignoringUnknownFields: Decoding {
        var decoding = Decoding()
        decoding.ignoresUnknownFields = true
        return decoding
    }

    /// Adds a problem of the value at the present path.
    public mutating func problem(_ reason: FieldProblem.Reason, _ message: String) {
        problems.append(FieldProblem(path, reason, message))
    }

    /// Adds the problem that a value has the wrong type.
    public mutating func mismatch(expected: String, found: Value) {
        problem(.invalid, "must be \(expected), not \(found.typeName)")
    }

    /// Decodes a member of the present object.
    public mutating func within<Result>(_ member: String, _ body: (inout Decoding) -> Result) -> Result {
        path.steps.append(.member(member))
        defer { path.steps.removeLast() }
        return body(&self)
    }

    /// Decodes an element of the present list.
    public mutating func within<Result>(_ index: Int, _ body: (inout Decoding) -> Result) -> Result {
        path.steps.append(.element(index))
        defer { path.steps.removeLast() }
        return body(&self)
    }
}
