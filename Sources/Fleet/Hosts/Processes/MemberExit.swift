public import Model

public enum ProcessExitStatus: Sendable, Hashable, CustomStringConvertible {
    case code(Int32)
    case signal(Int32)
    /// The status is unknown: the process was adopted after a restart of the controller, so it has another parent.
    case unknown

    public var description: String {
        switch self {
        case .code(let code): "exit code \(code)"
        case .signal(let signal): "signal \(signal)"
        case .unknown: "unknown status"
        }
    }
}

/// The end of a member's process, with its reason and a remedy.
public struct MemberExit: Sendable, Equatable, CustomStringConvertible {
    public var member: MemberIdentity
    public var status: ProcessExitStatus
    /// The reason, found in the status and the log.
    public var reason: ExitReason
    /// The time at which the end was detected.
    public var at: Timestamp
    /// The log lines that show the reason, or the last lines of the log: at most five, shortened.
    public var evidence: [String]
    /// Whether the controller restarts the member by itself.
    public var isRestarted: Bool

    public init(
        member: MemberIdentity, status: ProcessExitStatus, reason: ExitReason, at: Timestamp, evidence: [String],
        isRestarted: Bool = false
    ) {
        self.member = member
        self.status = status
        self.reason = reason
        self.at = at
        self.evidence = evidence
        self.isRestarted = isRestarted
    }

    /// The reason, the remedy, and the log line that shows the reason.
    public var description: String {
        // After a signal, the last log line is not the cause.
        let isSignal = reason == .killed || reason == .terminated
        let line = isSignal ? nil : evidence.last.map { "(log: \($0))" }
        let sentences = [
            "etcd ended at \(at) with \(status): \(reason.explanation).", reason.remedy(for: member),
            isRestarted ? "The controller restarts the member." : "", line ?? "",
        ]
        return sentences.filter { !$0.isEmpty }.joined(separator: " ")
    }
}
