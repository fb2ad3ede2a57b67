/// The state while a record is decoded from a document: the present position and the problems found so far.
public struct Decoding: Sendable {
    public private(set) var path = FieldPath()
    public private(set) var problems: [FieldProblem] = []

    /// Whether unknown fields are left out, as between programs whose versions can differ.
    public private(set) var ignoresUnknownFields: Bool = false

    /// The unknown fields and words that `notingUnknown` has left out; their fields keep the default.
    public private(set) var leftOut: [FieldProblem] = []
    private var notesUnknown: Bool = false

    /// Starts at the root of a record.
    public init() {}

    /// Starts at the root of a document from another program of Lodestone, which may be newer.
    public static var ignoringUnknownFields: Decoding {
        var decoding = Decoding()
        decoding.ignoresUnknownFields = true
        return decoding
    }

    /// Also accepts the unknown words of a `Choice`; the reader must check `leftOut` before it trusts a field.
    public static var notingUnknown: Decoding {
        var decoding: Decoding = ignoringUnknownFields
        decoding.notesUnknown = true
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

    /// Rejects or notes a word that the `Choice` at the present path does not have.
    mutating func reject(word: String, known: [String]) {
        guard !notesUnknown else {
            return leftOut.append(FieldProblem(path, .unsupported, "unknown value \"\(word)\""))
        }
        let words: String = known.map { "\"\($0)\"" }.joined(separator: ", ")
        problem(.unsupported, "\"\(word)\" is not supported; use one of \(words)")
    }

    /// Inserts a problem for each name of the present object that is no field, before the problems of its fields.
    mutating func reject(unknown names: [String], known: [String], at place: Int) {
        if notesUnknown {
            for name in names where !known.contains(name) {
                leftOut.append(FieldProblem(FieldPath(path.steps + [.member(name)]), .unknown, "unknown field"))
            }
        }
        guard !ignoresUnknownFields else { return }
        var found: [FieldProblem] = []
        for name in names where !known.contains(name) {
            // Suggestions take time, and a user does not read more of them than this.
            let message: String = place + found.count < 100 ? Self.unknown(name, among: known) : "unknown field"
            found.append(within(name) { FieldProblem($0.path, .unknown, message) })
        }
        problems.insert(contentsOf: found, at: place)
    }

    private static func unknown(_ name: String, among known: [String]) -> String {
        if let closest = closestWord(to: name, among: known) {
            return "unknown field \"\(name)\"; did you mean \"\(closest)\"?"
        }
        return "unknown field \"\(name)\"; use one of \(known.joined(separator: ", "))"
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
