/// A line with which a member ends.
///
/// A panic is logged twice: by etcd's logger, and then by the runtime of Go, which adds the stacks.
struct CrashLine {
    /// The beginning of the message.
    let cause: String
    /// Whether the runtime of Go wrote the line.
    let isOfRuntime: Bool
    /// Whether the runtime can repeat the message in a further line.
    let isRepeated: Bool

    private static let longestCause: Int = 300

    /// A message of etcd's logger, with the field that names the cause.
    init(logged message: Bytes, error: Bytes? = nil, isPanic: Bool) {
        cause = Self.text(message) + (error.map { ": \(Self.text($0))" } ?? "")
        (isOfRuntime, isRepeated) = (false, isPanic)
    }

    /// Reads the first line of the runtime; nil for other text.
    init?(ofRuntime line: Bytes) {
        var rest = line
        guard rest.skip("panic: ") || rest.skip("fatal error: ") else { return nil }
        let recovered = rest.split(at: " [recovered")
        cause = Self.text(recovered?.before ?? rest)
        (isOfRuntime, isRepeated) = (true, recovered?.after.hasPrefix("]") ?? false)
    }

    var entry: LogEntry { .event(EventLine(kind: .memberCrashed, crash: self)) }

    private static func text(_ bytes: Bytes) -> String {
        String(decoding: bytes.prefix(longestCause).buffer, as: UTF8.self).replacing("\\\"", with: "\"")
    }
}
