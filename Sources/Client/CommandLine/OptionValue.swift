public import Model

/// The type of an option's value, which can be read from the text of an argument.
public protocol OptionValue: Sendable {
    /// Reads an argument; nil if the text is not valid.
    init?(argument: String)

    /// The valid values, as they follow "use" in an error message.
    static var expectation: String { get }
    /// The valid text that an invalid one probably means; nil if there is no good guess.
    static func likely(for text: String) -> String?
    /// The word for the value in usage lines, such as `DURATION`.
    static var placeholder: String { get }
    /// All valid words; empty if the value is not limited to some words.
    static var choices: [String] { get }
    /// The value as an argument, as the help shows it for defaults.
    var argument: String { get }
}

extension OptionValue {
    public static var choices: [String] { [] }
    public static func likely(for text: String) -> String? { nil }
}

extension OptionValue where Self: RawRepresentable<String> & CaseIterable {
    /// Reads one of the words.
    public init?(argument: String) { self.init(rawValue: argument) }
    public static var choices: [String] { allCases.map(\.rawValue) }
    public static var expectation: String { "one of \(choices.joined(separator: ", "))" }
    /// The words, as alternatives.
    public static var placeholder: String { choices.joined(separator: "|") }
    public var argument: String { rawValue }
}

extension String: OptionValue {
    public init?(argument: String) { self = argument }
    public static var expectation: String { "a text" }
    public static var placeholder: String { "TEXT" }
    public var argument: String { self }
}

extension Int: OptionValue {
    public init?(argument: String) { self.init(argument, radix: 10) }
    public static var expectation: String { "a whole number" }
    public static var placeholder: String { "NUMBER" }
    public var argument: String { String(self) }
}

extension Timestamp: OptionValue {
    /// Reads a time in the format of RFC 3339, or as the dashboard shows it.
    public init?(argument: String) { self.init(printed: argument, at: .now) }
    public static var expectation: String { "a time such as 2026-11-21T14:00:00Z" }
    public static var placeholder: String { "TIME" }
    /// The time in the format of RFC 3339.
    public var argument: String { description }
}

extension Duration: OptionValue {
    /// Reads a duration with its unit.
    public init?(argument: String) { self.init(goText: argument) }
    public static var expectation: String { "a duration such as 30s, 5m or 1h30m" }
    public static func likely(for text: String) -> String? { LikelyValue.duration(text) }
    public static var placeholder: String { "DURATION" }
    /// The duration in the format of Go, such as `1m30s`.
    public var argument: String { goText }
}
