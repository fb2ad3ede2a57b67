/// The value of one field of a log line.
///
/// There are only a few types. JSON lines can thus contain real numbers, and callers need not format values. Arbitrary
/// objects are not supported on purpose: the code that writes a field must decide which part of an object to log.
public enum LogValue: Sendable, Equatable {
    case text(String)
    case integer(Int64)
    case number(Double)
    case flag(Bool)
    /// A duration, written in seconds.
    case duration(Duration)

    /// A text field with the description of `subject`.
    public static func describing(_ subject: some CustomStringConvertible) -> LogValue {
        .text(subject.description)
    }
}

/// The fields of a log line, in the order in which they are printed.
public typealias LogFields = KeyValuePairs<String, LogValue>

extension LogValue: ExpressibleByStringInterpolation {
    public init(stringLiteral value: String) {
        self = .text(value)
    }
}

extension LogValue: ExpressibleByIntegerLiteral {
    /// Creates a field with a whole number.
    public init(integerLiteral value: Int64) {
        self = .integer(value)
    }
}

extension LogValue: ExpressibleByFloatLiteral {
    /// Creates a field with a fractional number.
    public init(floatLiteral value: Double) {
        self = .number(value)
    }
}

extension LogValue: ExpressibleByBooleanLiteral {
    /// Creates a field with true or false.
    public init(booleanLiteral value: Bool) {
        self = .flag(value)
    }
}
