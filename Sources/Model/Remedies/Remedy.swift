/// What to do about a finding: steps of text, each with at most one command.
///
/// A remedy is written as a literal: ``"Run `lodestone host drain \(name)`."`` Only a backtick of the literal itself
/// opens or ends a command, and both stand in the same literal. An interpolated `ShellCommand` or `Remedy` keeps its
/// commands. Any other value is text, or a part of one argument, whatever characters it has.
public struct Remedy: Equatable, Sendable, ExpressibleByStringInterpolation, CustomStringConvertible {
    /// Text, and the command that follows it.
    public struct Step: Structure {
        public var text: String = ""
        /// The program and its arguments; empty if no command follows the text.
        public var command: [String] = []

        public init() {}

        private var line: String {
            get { ShellCommand(arguments: command).line }
            set {}
        }

        public static let fields: [Field<Step>] = [
            Field("text", \.text, "The text before the command; it is never a command itself."),
            Field("command", \.command, "The program and its arguments; missing if no command follows the text."),
            Field("line", \.line, "The same command as one line, quoted for a shell."),
        ]
    }

    /// Collects the steps of a literal.
    public struct StringInterpolation: StringInterpolationProtocol {
        private var done: Remedy = Remedy()
        /// The command whose closing backtick is still to come.
        private var open: ShellCommand.StringInterpolation?

        /// Starts without steps.
        public init(literalCapacity: Int = 0, interpolationCount: Int = 0) {}

        fileprivate var remedy: Remedy {
            var remedy = done
            remedy.append(command: open?.arguments ?? [])
            return remedy
        }

        /// Adds text in which commands stand between backticks.
        public mutating func appendLiteral(_ literal: String) {
            var literal: String = literal
            if open == nil, !literal.withUTF8({ $0.contains(UInt8(ascii: "`")) }) { return done.append(text: literal) }
            let pieces = literal.utf8.split(separator: UInt8(ascii: "`"), omittingEmptySubsequences: false)
            for (index, piece) in pieces.map({ String(Substring($0)) }).enumerated() {
                if index > 0 { (done, open) = (remedy, open == nil ? ShellCommand.StringInterpolation() : nil) }
                if open == nil { done.append(text: piece) } else { open?.appendLiteral(piece) }
            }
        }

        /// Adds a value as text, or to the current argument of a command.
        public mutating func appendInterpolation(_ value: some CustomStringConvertible) {
            if open == nil { done.append(text: value.description.inert) } else { open?.appendInterpolation(value) }
        }

        /// Adds a command, or its arguments to the current command.
        public mutating func appendInterpolation(_ command: ShellCommand) {
            if open == nil { done.append(command) } else { open?.appendInterpolation(command) }
        }

        /// Adds a value to the current argument of a command, or to the text with quotes for a shell.
        public mutating func appendInterpolation(shell value: some CustomStringConvertible) {
            if open == nil { done.append(text: "\(shell: value)") } else { open?.appendInterpolation(shell: value) }
        }

        /// Adds the steps of another remedy.
        public mutating func appendInterpolation(_ remedy: Remedy) { done += remedy }
    }

    /// The steps; only the last one can be without a command.
    public private(set) var steps: [Step] = []

    /// Creates a remedy without steps.
    public init() {}

    /// Creates a remedy from a literal without values.
    public init(stringLiteral literal: String) {
        var interpolation = StringInterpolation()
        interpolation.appendLiteral(literal)
        self = interpolation.remedy
    }

    public init(stringInterpolation: StringInterpolation) { self = stringInterpolation.remedy }

    /// Reads a remedy from its `description`, as records store it; never use it for text with names in it.
    ///
    /// Text between backticks that is not one plain command stays text.
    public init(stored text: String) {
        let pieces = text.unicodeScalars.split(separator: "`", omittingEmptySubsequences: false).map { String($0) }
        for (index, piece) in pieces.enumerated() {
            let isClosed = !index.isMultiple(of: 2) && index < pieces.count - 1
            if isClosed, let command = ShellCommand(line: piece) {
                append(command: command.arguments)
            } else {
                append(text: piece.inert)
            }
        }
    }

    /// Lists commands in a sentence: "A, B, then C".
    public init(inOrder commands: [ShellCommand]) {
        for (index, command) in commands.enumerated() {
            append(text: index == 0 ? "" : index == commands.count - 1 ? ", then " : ", ")
            append(command)
        }
    }

    /// The commands, in order.
    public var commands: [ShellCommand] {
        steps.filter { !$0.command.isEmpty }.map { ShellCommand(arguments: $0.command) }
    }

    /// The remedy as one line, in which exactly the commands stand between backticks.
    public var description: String {
        steps.map { $0.command.isEmpty ? $0.text : "\($0.text)\(ShellCommand(arguments: $0.command))" }.joined()
    }

    public static func + (left: Remedy, right: Remedy) -> Remedy {
        var sum = left
        sum += right
        return sum
    }

    public static func += (left: inout Remedy, right: Remedy) {
        for step in right.steps {
            left.append(text: step.text)
            left.append(command: step.command)
        }
    }

    /// Adds text that is inert already.
    private mutating func append(text: String) {
        guard !text.isEmpty else { return }
        if steps.last?.command.isEmpty != true { steps.append(Step()) }
        steps[steps.count - 1].text += text
    }

    private mutating func append(_ command: ShellCommand) {
        append(command: command.arguments)
        append(text: command.remark)
    }

    private mutating func append(command: [String]) {
        guard !command.isEmpty else { return }
        if steps.last?.command.isEmpty != true { steps.append(Step()) }
        steps[steps.count - 1].command = command
    }
}
