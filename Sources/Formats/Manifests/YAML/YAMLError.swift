/// An error in YAML text, with its line.
public struct YAMLError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The line, from 1.
    public let line: Int
    public let message: String

    public var description: String { "line \(line): \(message)" }
}
