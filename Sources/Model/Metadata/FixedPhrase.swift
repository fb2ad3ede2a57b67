/// The parts of messages that code reads, because the released formats have no field for what they say.
///
/// Released commands and controllers reject unknown fields, and look for these very words. So they are part of the
/// format, and the rest of each message is free. A new fact gets a reason, a code or an annotation instead.
package enum FixedPhrase: Sendable, CustomStringConvertible {
    /// Begin the warnings of the API that are the result of a dry run.
    case plan, presentState

    package var description: String { self == .plan ? "plan:" : "now:" }

    package func begins(_ message: String) -> Bool { message.hasPrefix(before("")) }

    /// The message that begins with the phrase.
    package func before(_ rest: String) -> String { "\(description) \(rest)" }

    /// The reverse of ``before(_:)``; nil for another message.
    package func rest(of message: String) -> String? {
        begins(message) ? String(message.trimmingPrefix(before(""))) : nil
    }

    /// Whether a warning of the API is a line of a dry run's result.
    package static func isOutline(_ warning: String) -> Bool { plan.begins(warning) || presentState.begins(warning) }
}
