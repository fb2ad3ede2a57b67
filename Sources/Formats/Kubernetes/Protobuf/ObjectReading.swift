import Model

/// What `ObjectDecoder` does with bytes that are unknown, empty or wrong.
enum ObjectReading {
    /// For people who look into etcd: shows all that can be shown, as kubectl would.
    case lenient
    /// For programs that act on the result: takes only known fields, and rejects what it would have to guess.
    case strict

    /// The fields that a server sets itself, by message; a client's values for them have no meaning.
    private static let assigned: [String: Set<String>] = [
        "ObjectMeta": [
            "selfLink", "generation", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds",
            "clusterName",
        ],
        "NamespaceStatus": ["conditions"],
    ]

    /// The largest number of fields in a message; it is more than any record has, and limits the memory of a request.
    var fieldLimit: Int { self == .strict ? 100_000 : .max }

    var showsUnknownFields: Bool { self == .lenient }

    func takes(_ field: ObjectFields.Field, of message: String) -> Bool {
        guard field.content != .hidden else { return false }
        return self == .lenient || Self.assigned[message]?.contains(field.name) != true
    }

    /// Whether a value stands for a field that is not set; Kubernetes writes empty texts and messages for those.
    func leavesOut(_ value: Value, of field: ObjectFields.Field) -> Bool {
        switch self {
        case .strict: value.isVacant
        case .lenient: value == .null || field.isOptional && value.isZero
        }
    }

    /// - Throws: `.malformed` if a strict reading finds another wire type, or text that is not UTF-8.
    func check(
        _ content: ProtobufFields.Content, is type: ObjectFields.Content, named name: String
    ) throws(ProtobufProblem) {
        guard self == .strict else { return }
        switch (type, content) {
        case (.text, .bytes(let bytes)):
            guard String(validating: bytes, as: UTF8.self) != nil else {
                throw .malformed("\"\(name)\" is not valid UTF-8")
            }
        case (.bytes, .bytes), (.message, .bytes), (.boolean, .number), (.number, .number): break
        default: throw .malformed("\"\(name)\" has the wrong wire type")
        }
    }

    /// The entries of a map; a strict reading sorts them, and keeps the last one of a key.
    func ordered(_ entries: [(key: String, value: Value)]) -> [(key: String, value: Value)] {
        guard self == .strict else { return entries }
        return Dictionary(entries.map { ($0.key, $0.value) }) { _, last in last }.sorted { $0.key < $1.key }
    }

    /// A time from its distance to 1970; `isPrecise` for a `MicroTime`.
    ///
    /// - Throws: `.malformed` if a strict reading finds a time beyond the limits that hold in JSON.
    func time(seconds: Int64, nanoseconds: Int64, isPrecise: Bool, named name: String) throws(ProtobufProblem) -> Value
    {
        switch self {
        case .lenient:
            guard (1...253_402_300_799).contains(seconds) else { return .null }
            let time: Timestamp = Timestamp(secondsSinceEpoch: seconds) + .nanoseconds(isPrecise ? nanoseconds : 0)
            return .string(time.text(fractionDigits: isPrecise ? 6 : 0))
        case .strict:
            guard seconds.magnitude < 9_000_000_000, (0..<1_000_000_000).contains(nanoseconds) else {
                throw .malformed("\"\(name)\" is not a time between 1685 and 2255")
            }
            let time: Timestamp = Timestamp(nanosecondsSinceEpoch: seconds * 1_000_000_000 + nanoseconds)
            return .string(time.text(fractionDigits: nanoseconds == 0 ? 0 : 9))
        }
    }
}

extension Value {
    /// Whether Kubernetes leaves out an optional field with this value.
    fileprivate var isZero: Bool {
        switch self {
        case .bool(false), .integer(0), .string(""): true
        case .object(let members): members.isEmpty
        default: false
        }
    }
}
