/// The fields of Kubernetes' objects by number, from the `generated.proto` files of its API.
///
/// Kubernetes stores most objects as protocol buffers without the names of their fields. The tables in the neighbouring
/// files have a message on each line, and further lines of it are indented. A word is one field; its number is one more
/// than that of the word before, unless the word begins with a number:
///
/// | in a word | meaning |
/// |---|---|
/// | `*` | a list |
/// | `+` | a map of text to a value |
/// | `^` | the fields of the message belong to this one |
/// | `~` | left out if it is empty, as Kubernetes does |
/// | `:b` `:i` `:x` | a boolean, a number, bytes; without a type it is text |
/// | `:Name` | a message |
///
/// Other kinds are shown with their metadata, which has the same form everywhere. To add a kind, name it under its API
/// version and add the messages that it needs.
struct ObjectFields: Sendable {
    enum Content: Hashable, Sendable {
        case text, boolean, number, bytes
        /// A message with this name.
        case message(String)
        /// Fields that are not shown, because they only describe who wrote other fields.
        case hidden
    }

    /// How often a field occurs.
    enum Form: Hashable, Sendable { case one, list, map, inline }

    struct Field: Hashable, Sendable {
        var name: String
        var content: Content
        var form = Form.one
        /// Whether the field is left out if it is empty.
        var isOptional = false
    }

    static let all = ObjectFields(
        kinds: kinds + "\n" + RareKinds.kinds,
        messages: [core, groups, RareKinds.messages, RequestKinds.messages].joined(separator: "\n"))

    /// The name of the message of a kind, by API version and kind.
    private var roots: [String: String] = [:]
    private var messages: [String: [UInt64: Field]] = [:]

    /// Reads the tables.
    init(kinds: String, messages: String) {
        for words in Self.lines(of: kinds) {
            for word in words.dropFirst() {
                let parts = word.split(separator: ":")
                guard let version = words.first, let kind = parts.first, let message = parts.last else { continue }
                roots["\(version) \(kind)"] = String(message)
            }
        }
        for words in Self.lines(of: messages) {
            guard let name = words.first else { continue }
            var fields: [UInt64: Field] = [:]
            var number: UInt64 = 0
            for word in words.dropFirst() {
                let digits = word.prefix { $0.isNumber }
                number = UInt64(digits) ?? number + 1
                fields[number] = Self.field(word.dropFirst(digits.count))
            }
            self.messages[String(name)] = fields
        }
    }

    /// The message of a kind; nil for an unknown kind.
    func message(apiVersion: String, kind: String) -> String? { roots["\(apiVersion) \(kind)"] }

    /// The fields of a message by number; nil for an unknown message.
    func fields(of message: String) -> [UInt64: Field]? { messages[message] }

    /// The names of all messages that fields refer to, for tests.
    var references: Set<String> {
        Set(
            messages.values.flatMap(\.values).compactMap { field in
                if case .message(let name) = field.content { name } else { nil }
            } + roots.values)
    }

    private static func field(_ word: Substring) -> Field {
        let parts = word.split(separator: ":", omittingEmptySubsequences: false)
        let content: Content =
            switch parts.dropFirst().first {
            case nil: .text
            case "b": .boolean
            case "i": .number
            case "x": .bytes
            case "-": .hidden
            case let name?: .message(String(name))
            }
        let marks: [Character: Form] = ["*": .list, "+": .map, "^": .inline]
        let mark = word.first.flatMap { marks[$0] }
        let isOptional = word.first == "~"
        let name = parts.first?.dropFirst(mark != nil || isOptional ? 1 : 0) ?? ""
        return Field(name: String(name), content: content, form: mark ?? .one, isOptional: isOptional)
    }

    /// The words of each entry; an indented line continues the one before.
    private static func lines(of table: String) -> [[Substring]] {
        var entries: [[Substring]] = []
        for line in table.split(separator: "\n") {
            let words = line.split(separator: " ")
            if line.first == " ", !entries.isEmpty {
                entries[entries.count - 1] += words
            } else {
                entries.append(words)
            }
        }
        return entries
    }
}
