/// The result of a successful pass.
public enum Outcome: Sendable, Equatable {
    /// No pass is needed until the record changes or is woken.
    case settled
    /// Another pass is due after this time, although nothing failed.
    case again(after: Duration, because: String)
}

/// A failure that a retry cannot solve; the next pass follows when the record changes or is woken.
public struct TerminalError: Error, Sendable, CustomStringConvertible {
    public let description: String

    /// Creates a failure with a message.
    public init(_ description: String) {
        self.description = description
    }
}
