import Diagnosis

/// The exit code of a command.
///
/// Scripts depend on these numbers, so they never change.
public enum ExitCode: Int32, Sendable, CaseIterable {
    case success = 0
    /// The command failed and printed the error to standard error.
    case failure = 1
    /// The command line was wrong and nothing was done.
    case usage = 2
    /// The command found a problem: findings at or above `--fail-on`, a damaged file, or a difference.
    case findings = 3
    /// The controller did not answer. For `check` and `load`: the cluster did not answer.
    case unreachable = 4
    /// The time limit ended before the expected state was reached.
    case timedOut = 5
    /// Ctrl-C or a signal stopped the command.
    case interrupted = 130

    /// The code that an error names; nil if it names none.
    init?(of error: any Error) {
        switch error {
        case let failure as CommandFailure: self = failure.code
        case let failure as APIError: self = failure.exitCode
        case let failure as NodeFailure:
            self = failure.kind == .usage ? .usage : failure.kind == .timedOut ? .timedOut : .failure
        default: return nil
        }
    }

    /// The meaning of the code, as the help shows it.
    public var meaning: String {
        switch self {
        case .success: "success"
        case .failure: "failure; the error is printed to standard error"
        case .usage: "wrong command line; nothing was done"
        case .findings: "a problem was found: findings at or above --fail-on, a damaged file, or a difference"
        case .unreachable: "no answer from the controller or the cluster"
        case .timedOut: "the time limit ended before the expected state was reached"
        case .interrupted: "interrupted"
        }
    }
}
