import Model

/// The declaration of one option: its names, its meaning, and the property that stores its value.
public struct CommandOption<Root>: Sendable {
    /// The long name, without the two dashes.
    public let name: String
    /// The short name, without the dash.
    public let short: Character?
    /// What the option sets: a noun phrase or an imperative, without a full stop.
    public let summary: String
    /// The environment variables of which the first with a value sets the option if the command line does not.
    private(set) var variables: [String]
    /// The word for the value in usage lines, such as `FILE`; nil for a flag.
    let placeholder: String?
    /// The value if the option is given without one.
    ///
    /// Such an option accepts a value only after "=".
    let implied: String?
    /// Whether the option can be given several times.
    let isRepeatable: Bool
    /// The values that a shell can offer.
    let source: ArgumentSource
    /// The default value, as an argument; nil if there is none.
    let defaultArgument: @Sendable (Root) -> String?
    /// Whether an empty text is a value, or is refused by the type of the value.
    private(set) var mayBeEmpty = true
    /// Reads a value and stores it in the command.
    let assign: @Sendable (inout Root, String) throws(OptionProblem) -> Void

    /// The reason why a value is refused.
    ///
    /// The name of the option stands before this text.
    struct OptionProblem: Error {
        let message: String

        init(_ text: String, expectation: String, likely: String? = nil) {
            message = "\"\(text)\" is not valid; " + LikelyValue.advice(likely, or: "use \(expectation)")
        }
    }

    /// Declares a flag: `--name`, or `--name=false` to switch off a default.
    public init(
        _ name: String, short: Character? = nil, _ keyPath: any WritableKeyPath<Root, Bool> & Sendable,
        environment: String? = nil, _ summary: String
    ) {
        self.init(
            name, short, nil, summary, environment, .words(["true", "false"]), implied: "true",
            defaultArgument: { $0[keyPath: keyPath] ? "true" : nil }
        ) { (root, text) throws(OptionProblem) in
            switch text {
            case "true", "1", "yes": root[keyPath: keyPath] = true
            case "false", "0", "no": root[keyPath: keyPath] = false
            default: throw OptionProblem(text, expectation: "true or false")
            }
        }
    }

    /// Declares an option with a default value that accepts only some of the words of its type.
    public init<Content: OptionValue>(
        _ name: String, short: Character? = nil, _ keyPath: any WritableKeyPath<Root, Content> & Sendable,
        only contents: [Content], _ summary: String
    ) {
        let words = contents.map(\.argument)
        self.init(
            name, short, words.joined(separator: "|"), summary, nil, .words(words), implied: nil,
            defaultArgument: { $0[keyPath: keyPath].argument }
        ) { (root, text) throws(OptionProblem) in
            guard words.contains(text), let content = Content(argument: text) else {
                throw OptionProblem(text, expectation: "one of \(words.joined(separator: ", "))")
            }
            root[keyPath: keyPath] = content
        }
    }

    public init<Content: OptionValue>(
        _ name: String, short: Character? = nil, _ keyPath: any WritableKeyPath<Root, Content> & Sendable,
        placeholder: String? = nil, environment: String? = nil, implied: Content? = nil,
        completing source: ArgumentSource? = nil, _ summary: String
    ) {
        self.init(
            name, short, placeholder ?? Content.placeholder, summary, environment,
            source ?? .inferred(choices: Content.choices, placeholder: placeholder), implied: implied?.argument,
            defaultArgument: { $0[keyPath: keyPath].argument }
        ) { (root, text) throws(OptionProblem) in root[keyPath: keyPath] = try Self.read(text) }
    }

    /// Declares an option without a default value.
    public init<Content: OptionValue>(
        _ name: String, short: Character? = nil, _ keyPath: any WritableKeyPath<Root, Content?> & Sendable,
        placeholder: String? = nil, environment: String? = nil, implied: Content? = nil,
        completing source: ArgumentSource? = nil, _ summary: String
    ) {
        self.init(
            name, short, placeholder ?? Content.placeholder, summary, environment,
            source ?? .inferred(choices: Content.choices, placeholder: placeholder), implied: implied?.argument,
            defaultArgument: { $0[keyPath: keyPath]?.argument }
        ) { (root, text) throws(OptionProblem) in root[keyPath: keyPath] = try Self.read(text) }
        mayBeEmpty = false
    }

    /// Declares an option that can be given several times, or once with values separated by commas.
    public init<Content: OptionValue>(
        _ name: String, short: Character? = nil, _ keyPath: any WritableKeyPath<Root, [Content]> & Sendable,
        placeholder: String? = nil, completing source: ArgumentSource? = nil, _ summary: String
    ) {
        self.init(
            name, short, placeholder ?? Content.placeholder, summary, nil,
            source ?? .inferred(choices: Content.choices, placeholder: placeholder), implied: nil, isRepeatable: true,
            defaultArgument: { _ in nil }
        ) { (root, text) throws(OptionProblem) in
            let parts = text.split(separator: ",")
            // People write a space after a comma.
            for part in parts {
                root[keyPath: keyPath].append(try Self.read(parts.count > 1 ? String(part).trimmed : String(part)))
            }
        }
        mayBeEmpty = false
    }

    /// Declares an option that can be given several times, and whose values can contain commas.
    init(
        _ name: String, each keyPath: any WritableKeyPath<Root, [String]> & Sendable, placeholder: String,
        completing source: ArgumentSource = .nothing, _ summary: String
    ) {
        self.init(
            name, nil, placeholder, summary, nil, source, implied: nil, isRepeatable: true,
            defaultArgument: { _ in nil }
        ) { (root, text) throws(OptionProblem) in root[keyPath: keyPath].append(text) }
        mayBeEmpty = false
    }

    /// The same option, for which an empty text is a value too.
    public var orEmpty: CommandOption {
        var option = self
        option.mayBeEmpty = true
        return option
    }

    /// The variable that sets the option, with its value; nil if none has one.
    func setting(in environment: [String: String]) -> (variable: String, text: String)? {
        variables.map { (variable: $0, text: environment[$0] ?? "") }.first { !$0.text.isEmpty }
    }

    /// The same option, whose value comes from the first of several variables that has one.
    func reading(_ variables: [String]) -> CommandOption {
        var option: CommandOption = self
        option.variables = variables
        return option
    }

    private static func read<Content: OptionValue>(_ text: String) throws(OptionProblem) -> Content {
        guard let content = Content(argument: text) else {
            throw OptionProblem(text, expectation: Content.expectation, likely: Content.likely(for: text))
        }
        return content
    }

    private init(
        _ name: String, _ short: Character?, _ placeholder: String?, _ summary: String, _ environment: String?,
        _ source: ArgumentSource, implied: String?, isRepeatable: Bool = false,
        defaultArgument: @escaping @Sendable (Root) -> String?,
        assign: @escaping @Sendable (inout Root, String) throws(OptionProblem) -> Void
    ) {
        self.name = name
        self.short = short
        self.placeholder = placeholder
        self.summary = summary
        variables = environment.map { [$0] } ?? []
        self.implied = implied
        self.isRepeatable = isRepeatable
        self.source = source
        self.defaultArgument = defaultArgument
        self.assign = assign
    }

    /// Returns this option for a command that stores the group of options in one of its properties.
    public func within<Outer>(_ keyPath: any WritableKeyPath<Outer, Root> & Sendable) -> CommandOption<Outer> {
        var option = CommandOption<Outer>(
            name, short, placeholder, summary, nil, source, implied: implied, isRepeatable: isRepeatable,
            defaultArgument: { [defaultArgument] in defaultArgument($0[keyPath: keyPath]) }
        ) { [assign] (root, text) throws(CommandOption<Outer>.OptionProblem) in
            do throws(OptionProblem) {
                try assign(&root[keyPath: keyPath], text)
            } catch {
                throw .init(message: error.message)
            }
        }
        option.mayBeEmpty = mayBeEmpty
        option.variables = variables
        return option
    }
}

extension CommandOption.OptionProblem {
    fileprivate init(message: String) {
        self.message = message
    }
}
