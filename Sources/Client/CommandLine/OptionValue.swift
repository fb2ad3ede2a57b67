public import Model

/// The type of an option's value, which can be read from the text of an argument.
public protocol OptionValue: Sendable {
    /// Reads an argument; nil if the text is not valid.
    init?(argument: String)

    /// The valid values, as they follow "use" in an error message.
    static var expectation: String { get }
    /// The word for the value in usage lines, such as `DURATION`.
    static var placeholder: String { get }
    /// All valid words; empty if the value is not limited to some words.
    static var choices: [String] { get }
    /// The value as an argument, as the help shows it for defaults.
    var argument: String { get }
}

extension OptionValue {
    /// No fixed words.
    public static var choices: [String] { [] }
}

extension OptionValue where Self: RawRepresentable<String> & CaseIterable {
    /// Reads one of the words.
    public init?(argument: String) { self.init(rawValue: argument) }
    /// The words.
    public static var choices: [String] { allCases.map(\.rawValue) }
    /// One of the words.
    public static var expectation: String { "one of \(choices.joined(separator: ", "))" }
    /// The words, as alternatives.
    public static var placeholder: String { choices.joined(separator: "|") }
    /// The word.
    public var argument: String { rawValue }
}

extension String: OptionValue {
    /// Takes any text.
    public init?(argument: String) { self = argument }
    /// Any text.
    public static var expectation: String { "a text" }
    /// Some text.
    public static var placeholder: String { "TEXT" }
    /// The text.
    public var argument: String { self }
}

extension Int: OptionValue {
    /// Reads a whole number.
    public init?(argument: String) { self.init(argument, radix: 10) }
    /// A whole number.
    public static var expectation: String { "a whole number" }
    /// A number.
    public static var placeholder: String { "NUMBER" }
    /// The digits.
    public var argument: String { String(self) }
}

extension Timestamp: OptionValue {
    /// Reads a time in the format of RFC 3339, or as the dashboard shows it.
    public init?(argument: String) { self.init(printed: argument, at: .now) }
    /// A time.
    public static var expectation: String { "a time such as 2026-11-21T14:00:00Z" }
    /// The word for a time.
    public static var placeholder: String { "TIME" }
    /// The time in the format of RFC 3339.
    public var argument: String { description }
}

extension Duration: OptionValue {
    /// Reads a duration with its unit.
    public init?(argument: String) { self.init(goText: argument) }
    /// A duration.
    public static var expectation: String { "a duration such as 30s, 5m or 1h30m" }
    /// A duration.
    public static var placeholder: String { "DURATION" }
    /// The duration in the format of Go, such as `1m30s`.
    public var argument: String { goText }
}
