public import Model

public enum MemberState: Sendable, Equatable {
    /// The process runs. Only a probe can show whether etcd serves requests.
    case running(pid: Int32, since: Timestamp)
    /// The process was asked to stop and still runs.
    case stopping(pid: Int32)
    /// No process runs, and none should run.
    case stopped
    /// The process ended and is not restarted, because another start cannot succeed (`ExitReason.isPermanent`).
    case exited(MemberExit)
    /// The process ended and will be restarted at `until`.
    case backingOff(until: Timestamp, failures: Int, last: MemberExit)
    /// The process cannot be started. The next `ensureRunning` tries again; a member that has run before is also
    /// restarted automatically.
    case blocked(NodeError)

    /// Whether a process exists.
    public var isRunning: Bool {
        switch self {
        case .running, .stopping: true
        case .stopped, .exited, .backingOff, .blocked: false
        }
    }

    /// Whether the change from `earlier` to this state must be reported.
    ///
    /// Another amount of free space is not reported. It changes all the time, and writing the report changes it too.
    func isNews(after earlier: MemberState) -> Bool {
        guard case .blocked(.insufficientSpace(let directory, _, let needed)) = self,
            case .blocked(.insufficientSpace(directory, _, needed)) = earlier
        else { return self != earlier }
        return false
    }
}

public struct MemberChange: Sendable, Equatable {
    public var identity: MemberIdentity
    public var state: MemberState
}

/// The observed state of a member's process and home.
public struct MemberObservation: Sendable, Equatable {
    public var state: MemberState
    /// The command line of the process, beginning with the program; empty if no process runs.
    public var commandLine: [String]
    /// Whether the home contains a write-ahead log and a database.
    public var holdsData: Bool
    /// The member in the marker; nil if the marker is missing or unreadable.
    public var owner: MemberIdentity?
    /// The limits with which the process was started.
    public var limits: ClusterResources = ClusterResources()
    /// What the kernel enforces, or why nothing; nil if the process has no limits, or is not supervised.
    public var enforcement: MemberResourceStatus?

    /// Whether the process has the flags of `spec`, except for those that only place it: its name, its addresses, its
    /// directory and its initial cluster.
    ///
    /// True if the spec is invalid, because no process can match it.
    public func hasSettings(of spec: PlacedMember) -> Bool {
        guard let wanted = try? spec.arguments() else { return true }
        return MemberSpec.settings(in: commandLine.dropFirst()) == MemberSpec.settings(in: wanted)
    }

    /// Whether the command line of the process matches `spec`; false if no process runs or if the spec is invalid.
    public func runs(as spec: PlacedMember) -> Bool {
        guard let arguments = try? spec.arguments() else { return false }  // No process can match an invalid spec.
        return commandLine == [spec.binary] + arguments
    }
}
