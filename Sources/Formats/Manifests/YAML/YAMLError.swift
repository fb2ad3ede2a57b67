/// An error in YAML text, with its line.
public struct YAMLError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The line, from 1.
    public let line: Int
    /// The problem and its remedy.
    public let message: String

    /// The line and the problem.
    public var description: String { "line \(line): \(message)" }
}
