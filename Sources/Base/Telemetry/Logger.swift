import Model

/// Writes log lines with a label, a minimum level and additional fields.
///
/// A logger is a value: to add fields for one part of the program, copy it. For a line below the level, neither the
/// message nor the fields are computed.
public struct Logger: Sendable {
    /// The part of the program that writes the lines.
    ///
    /// Every line contains it.
    public let label: String
    /// The lowest level that is written.
    public var level: LogLevel
    private var fields: [LogField] = []
    private let sink: LogSink

    /// Creates a logger that writes all lines at `level` or above to `sink`.
    public init(label: String, level: LogLevel = .info, sink: LogSink) {
        self.label = label
        self.level = level
        self.sink = sink
    }

    public static var silent: Logger {
        Logger(label: "silent", level: .error, sink: .none)
    }

    /// A copy of the logger with another label.
    public func labelled(_ label: String) -> Logger {
        var copy = Logger(label: label, level: level, sink: sink)
        copy.fields = fields
        return copy
    }

    /// A copy of the logger with more fields on each line.
    public func with(_ more: LogFields) -> Logger {
        var copy = self
        copy.fields += LogField.fields(of: more)
        return copy
    }

    /// Writes a line of level `debug`.
    public func debug(_ message: @autoclosure () -> String, _ fields: @autoclosure () -> LogFields = [:]) {
        log(.debug, message(), fields())
    }

    /// Writes a line of level `info`.
    public func info(_ message: @autoclosure () -> String, _ fields: @autoclosure () -> LogFields = [:]) {
        log(.info, message(), fields())
    }

    /// Writes a line of level `warning`.
    public func warning(_ message: @autoclosure () -> String, _ fields: @autoclosure () -> LogFields = [:]) {
        log(.warning, message(), fields())
    }

    /// Writes a line of level `error`.
    public func error(_ message: @autoclosure () -> String, _ fields: @autoclosure () -> LogFields = [:]) {
        log(.error, message(), fields())
    }

    /// Writes a line of this level.
    ///
    /// The fields of the logger come first, then those of the task, then `fields`.
    public func log(
        _ level: LogLevel, _ message: @autoclosure () -> String, _ fields: @autoclosure () -> LogFields = [:]
    ) {
        guard level >= self.level else { return }
        sink.write(
            LogLine(
                time: .now, level: level, label: label, message: message(),
                fields: self.fields + LogContext.fields + LogField.fields(of: fields())))
    }
}
