public import Model
import System

/// An error with a member, its files, its ports or its binary.
///
/// Callers check the case; `description` is the message for people.
public enum NodeError: Error, Sendable, Equatable {
    case invalidSpec(member: String, problem: String)
    /// An additional argument is a flag that only the controller may set.
    case reservedFlag(member: String, flag: String, reason: String)
    /// No binary of the version is installed; `found` contains the installed versions.
    case binaryMissing(wanted: String, found: [EtcdBinary], searched: [String])
    /// The binary of the member does not exist or is not executable.
    case binaryNotExecutable(member: String, path: String)
    /// A running process uses the directory.
    case inUse(directory: String, pid: Int32)
    /// Another controller runs the members below the directory.
    case rootInUse(directory: String)
    /// Another process is starting or moving the member.
    case locked(directory: String)
    /// The directory belongs to another member, cluster or incarnation.
    case foreignData(directory: String, wanted: MemberIdentity, found: MemberIdentity)
    /// The directory is a copy of the home of the same member, which still exists.
    case copiedData(directory: String, original: String, member: MemberIdentity)
    /// The directory contains files but no marker, so its owner is unknown.
    case unmarkedData(directory: String)
    /// The member had data before, and its write-ahead log or database is missing now.
    case dataLost(directory: String, member: MemberIdentity)
    /// The file system has too little free space for the first start of a member, or for a copy of its data.
    case insufficientSpace(directory: String, available: Int, needed: Int)
    case portsExhausted(range: ClosedRange<Int>, reserved: Int)
    /// The staged snapshot cannot be read, or the data of the member cannot be written.
    case restoreFailed(member: String, problem: String)
    /// etcd could not apply the write-ahead log to a copy of the member's data.
    case replayFailed(member: String, reason: ExitReason, evidence: [String])
    /// The process did not end in time after SIGTERM.
    case stillRunning(directory: String, pid: Int32, after: Duration)
    /// The quarantine is on another file system than the directory, so a rename cannot move the directory.
    case otherFileSystem(directory: String, quarantine: String)
    /// The quarantine has no entry of this name.
    case notInQuarantine(entry: String, quarantine: String)
    /// The directory for the write-ahead log or for data in memory cannot be used; `problem` has whole sentences.
    case storageUnusable(member: String, problem: String)
    /// A system call failed; `code` is the error number.
    case system(call: String, path: String, code: Int32)
}

extension NodeError: CustomStringConvertible {
    /// The object, the problem and a remedy, in one or two sentences.
    public var description: String {
        switch self {
        case .invalidSpec(let member, let problem):
            "Member \(member) cannot be started: \(problem)."
        case .reservedFlag(let member, let flag, let reason):
            "Member \(member): the argument --\(flag) cannot be set, because \(reason). Remove it."
        case .binaryMissing(let wanted, let found, let searched):
            "etcd \(wanted) is not installed in \(searched.joined(separator: ", ")). \(Self.installed(found)) "
                + "Install it as <directory>/\(wanted)/etcd in one of these directories, or add it with "
                + "`lodestone etcd add`."
        case .binaryNotExecutable(let member, let path):
            "Member \(member): \(path) does not exist or is not executable. Install this etcd binary again."
        case .inUse(let directory, let pid):
            "The running process \(pid) uses \(directory). Stop this process first."
        case .rootInUse(let directory):
            "Another controller runs the members in \(directory). Stop it, or start this controller with another data "
                + "directory."
        case .locked(let directory):
            "Another process is starting or moving the member in \(directory). The controller retries."
        case .foreignData(let directory, let wanted, let found):
            "\(directory) contains data of \(found.longDescription), so \(wanted.longDescription) cannot use it. "
                + "Move the directory to another place."
        case .copiedData(let directory, let original, let member):
            "\(directory) is a copy of \(original), which still exists. Member \(member) is not started here, because "
                + "two processes with the same identity would damage the cluster. If no controller uses the original "
                + "any more, rename it: `mv \(shell: original) \(shell: original).old`."
        case .unmarkedData(let directory):
            "\(directory) contains files of an unknown owner. Move the directory to another place."
        case .dataLost(let directory, let member):
            "Member \(member) had data, but its write-ahead log or database is missing in \(directory). The controller "
                + "does not start it without data, because acknowledged writes could be lost. \(member.recovery)"
        case .insufficientSpace(let directory, let available, let needed):
            "\(directory) has \(available >> 20) MiB of free space, and \(needed >> 20) MiB are needed. Free disk space."
        case .portsExhausted(let range, let reserved):
            "No port is free in \(range.lowerBound)-\(range.upperBound) (\(reserved) of \(range.count) are reserved). "
                + "Configure a larger port range."
        case .restoreFailed(let member, let problem):
            "The snapshot could not be restored for \(member): \(problem). If the disk is full, free disk space; "
                + "otherwise restore another backup."
        case .replayFailed(let member, let reason, let evidence):
            "etcd cannot start with a copy of the data of \(member): \(reason.explanation). "
                + "(Last messages: \(evidence.joined(separator: "; ")))"
        case .stillRunning(let directory, let pid, let after):
            "Process \(pid) of \(directory) still runs \(after.goText) after SIGTERM. If it hangs, run "
                + "`kill -9 \(shell: pid)`."
        case .otherFileSystem(let directory, let quarantine):
            "\(directory) cannot be moved to \(quarantine), because the quarantine is on another file system. "
                + "Put both on the same file system."
        case .notInQuarantine(let entry, let quarantine):
            "\(quarantine) has no entry \(entry). It may have been deleted after its time was up."
        case .storageUnusable(let member, let problem): "Member \(member) cannot be started: \(problem)"
        case .system(let call, let path, let code):
            "\(call) of \(path) failed: \(SystemError.text(code, at: path))."
        }
    }

    private static func installed(_ found: [EtcdBinary]) -> String {
        if found.isEmpty { return "No etcd is installed there." }
        return "Installed: " + found.map { "\($0.version) (\($0.path))" }.joined(separator: ", ") + "."
    }
}
