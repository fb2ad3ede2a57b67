/// A command that users can paste into a shell: a program and its arguments.
///
/// In a literal, only the literal's own spaces separate arguments: `"describe ec \(name)"` has three for every name.
///
/// Any other literal writes a value in a command as `\(shell: name)`, which `scripts/check-commands` demands.
public struct ShellCommand: Hashable, Sendable, ExpressibleByStringInterpolation, CustomStringConvertible {
    /// Collects the arguments of a literal.
    public struct StringInterpolation: StringInterpolationProtocol {
        var arguments: [String] = []
        /// Whether further text belongs to the last argument.
        private var isInArgument: Bool = false

        /// Starts without arguments.
        public init(literalCapacity: Int = 0, interpolationCount: Int = 0) {}

        /// Adds text in which spaces separate arguments.
        public mutating func appendLiteral(_ literal: String) {
            var literal: String = literal
            literal.withUTF8 { bytes in
                var start: Int = 0
                for end in 0...bytes.count where end == bytes.count || bytes[end] == UInt8(ascii: " ") {
                    if start > 0 { isInArgument = false }
                    if start < end {
                        append(String(decoding: UnsafeBufferPointer(rebasing: bytes[start..<end]), as: UTF8.self))
                    }
                    start = end + 1
                }
            }
        }

        /// Adds a value to the current argument.
        public mutating func appendInterpolation(_ value: some CustomStringConvertible) {
            append(value.description)
        }

        /// Adds a value like the other forms, in a literal whose type a reader cannot see.
        public mutating func appendInterpolation(shell value: some CustomStringConvertible) {
            if let list = ShellCommand(list: value) { appendInterpolation(list) } else { appendInterpolation(value) }
        }

        private mutating func append(_ text: String) {
            if arguments.isEmpty { arguments.reserveCapacity(4) }
            if isInArgument { arguments[arguments.count - 1] += text } else { arguments.append(text) }
            isInArgument = true
        }

        /// Adds one argument for each element.
        public mutating func appendInterpolation(_ more: [String]) {
            arguments += more
            isInArgument = false
        }

        /// Adds the arguments of another command.
        public mutating func appendInterpolation(_ command: ShellCommand) { appendInterpolation(command.arguments) }
    }

    /// The program and its arguments, without any quoting.
    public var arguments: [String]
    /// What a person must also do in a manifest, so that the next apply does not undo the command.
    public internal(set) var manifestStep: String?

    public init(arguments: [String]) { self.arguments = arguments }

    /// Creates a command from words that are separated by spaces.
    public init(stringLiteral words: String) { arguments = words.split(separator: " ").map(String.init) }

    public init(stringInterpolation: StringInterpolation) { arguments = stringInterpolation.arguments }

    /// Takes a command or a list of arguments; nil for any other value.
    ///
    /// Overloads cannot do this: for the result of `map`, Swift prefers the generic one.
    fileprivate init?(list value: some CustomStringConvertible) {
        guard let words = (value as? ShellCommand)?.arguments ?? value as? [String] else { return nil }
        arguments = words
    }

    /// Reads a command from its `line`; nil for any other text, such as a pipeline.
    public init?(line: String) {
        arguments = []
        var rest = line.utf8[...]
        while !rest.isEmpty {
            arguments.append(Self.takeArgument(from: &rest))
        }
        guard !arguments.isEmpty, self.line == line else { return nil }
    }

    /// The command as one line for a shell, which has no backtick.
    public var line: String { arguments.map(Self.quoted).joined(separator: " ") }

    /// The line in backticks, as it stands in a sentence, with the step for the manifest.
    public var description: String { "`\(line)`\(remark)" }

    /// The text that follows the command wherever it stands in a sentence.
    var remark: String { manifestStep.map { " (\($0))" } ?? "" }

    /// The characters that mean nothing to a shell.
    private static let plain: Set<UInt8> = Set(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./:,=@%+".utf8)

    private static func quoted(_ argument: String) -> String {
        if !argument.isEmpty, argument.utf8.allSatisfy(plain.contains) { return argument }
        guard argument.unicodeScalars.contains(where: { $0.isActive || $0 == "'" }) else { return "'\(argument)'" }
        let escaped = argument.unicodeScalars.map {
            $0.isActive || $0 == "'" || $0 == "\\" ? $0.byteEscapes : String($0)
        }
        return "$'\(escaped.joined())'"
    }

    /// Removes the first argument and the space after it; the inverse of `quoted`.
    private static func takeArgument(from rest: inout Substring.UTF8View) -> String {
        let hasEscapes = rest.starts(with: "$'".utf8)
        let opening = hasEscapes ? 2 : rest.starts(with: "'".utf8) ? 1 : 0
        var text = rest.dropFirst(opening).prefix { $0 != UInt8(ascii: opening > 0 ? "'" : " ") }
        rest = rest[text.endIndex...].dropFirst(opening > 0 ? 2 : 1)
        var bytes: [UInt8] = []
        while let first = text.first {
            let isEscape = hasEscapes && first == UInt8(ascii: "\\")
            let byte = isEscape ? UInt8(String(decoding: text.dropFirst(2).prefix(2), as: UTF8.self), radix: 16) : nil
            bytes.append(byte ?? first)
            text = text.dropFirst(byte == nil ? 1 : 4)
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

extension DefaultStringInterpolation {
    /// Adds a value that is quoted for a shell: one argument or a part of one, or all arguments of a list or a command.
    public mutating func appendInterpolation(shell value: some CustomStringConvertible) {
        appendLiteral((ShellCommand(list: value) ?? ShellCommand(arguments: [value.description])).line)
    }
}
