/// The severity of a log line.
public enum LogLevel: Int, Sendable, Comparable, CaseIterable, CustomStringConvertible {
    /// Details for developers.
    case debug
    /// Normal events.
    case info
    /// Problems that were handled, or that will cause a failure without action.
    case warning
    case error

    /// The level with this lowercase name; nil if there is none.
    public init?(name: String) {
        guard let level = LogLevel.allCases.first(where: { $0.description == name }) else { return nil }
        self = level
    }

    /// The lowercase name, as in options and JSON lines.
    public var description: String {
        switch self {
        case .debug: "debug"
        case .info: "info"
        case .warning: "warning"
        case .error: "error"
        }
    }

    /// Orders levels from `debug` to `error`.
    public static func < (left: LogLevel, right: LogLevel) -> Bool {
        left.rawValue < right.rawValue
    }
}
