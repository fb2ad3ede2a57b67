import Model

/// The reason why a member's process ended, found in its exit status and its log.
public enum ExitReason: String, Sendable, CaseIterable {
    /// Another process uses the port of the client URL or the peer URL.
    case portInUse
    case diskFull
    /// A file reached the maximum file size of the process.
    case fileTooLarge
    case diskFailure
    case databaseCorrupt
    case logCorrupt
    /// The data differs from that of the other members at the same revision.
    case inconsistentData
    case removedFromCluster
    /// The cluster has a member with this name and peer URL already, but this member has no data.
    case alreadyBootstrapped
    /// A newer etcd version wrote the data.
    case invalidDowngrade
    /// etcd does not know a flag or rejects its value.
    case invalidFlag
    /// The initial cluster of the member differs from the member list of the cluster.
    case membershipMismatch
    /// No other member of the cluster answered.
    case peersUnreachable
    /// The process has no permission to use its files or its port.
    case permissionDenied
    /// The process reached its limit of open files.
    case tooManyOpenFiles
    /// The process reported that it ran out of memory, or the kernel killed it because the machine did.
    case outOfMemory
    /// The kernel killed the process at its memory limit.
    case memoryLimit
    /// Another process asked etcd to stop (SIGTERM, SIGINT or SIGHUP).
    case terminated
    /// A user, or the kernel for lack of memory, killed the process (SIGKILL).
    case killed
    /// etcd panicked because of a bug, or because of damage that it does not recognize.
    case panicked
    /// The exit status and the log do not show the reason.
    case unexplained

    /// The reason as the end of a sentence, without a full stop.
    public var explanation: String {
        switch self {
        case .portInUse: "another process uses the client port or the peer port of the member"
        case .diskFull: "the file system is full"
        case .fileTooLarge: "a file reached the maximum file size of the process"
        case .diskFailure: "the disk reported an input/output error"
        case .databaseCorrupt: "the database file is damaged"
        case .logCorrupt: "the write-ahead log is damaged"
        case .inconsistentData: "the data differs from that of the other members"
        case .removedFromCluster: "the member was removed from the cluster"
        case .alreadyBootstrapped: "the cluster has this member already, but its data directory is empty"
        case .invalidDowngrade: "a newer etcd version wrote the data"
        case .invalidFlag: "etcd rejected an argument"
        case .membershipMismatch: "the members in its arguments differ from the member list of the cluster"
        case .peersUnreachable: "no other member of the cluster answered"
        case .permissionDenied: "the process has no permission to use a file or a port"
        case .tooManyOpenFiles: "the process reached its limit of open files"
        case .outOfMemory: "the process ran out of memory"
        case .memoryLimit: "the kernel killed the process at its memory limit"
        case .terminated: "another process asked etcd to stop"
        case .killed: "a user or the kernel killed the process"
        case .panicked: "etcd panicked"
        case .unexplained: "the reason is unknown"
        }
    }

    /// The remedy for a member, as one or two sentences; empty if nothing needs to be done.
    ///
    /// Whether the controller restarts the member is not part of it: see `MemberExit.isRestarted`.
    public func remedy(for member: MemberIdentity) -> String {
        let name = member.record.name
        let describe = member.record.command("describe ec \(name)")
        return switch self {
        case .portInUse: "Find that process with `ss -ltnp` and stop it."
        case .diskFull: "Free disk space."
        case .fileTooLarge:
            "Raise LimitFSIZE= in the controller's systemd unit (or `ulimit -f`), then restart the controller."
        case .diskFailure: "Run `dmesg` to see the disk errors, and repair the disk."
        case .databaseCorrupt, .logCorrupt, .inconsistentData, .alreadyBootstrapped: member.recovery
        case .removedFromCluster:
            "The controller adds a new member in its place if spec.size requires one and spec.repair is Automatic."
        case .invalidDowngrade:
            "Restore the data into a new cluster with the newer etcd version: "
                + member.record.command(
                    "restore \(name)-restored --source-cluster \(name) --latest --etcd-version VERSION"
                ).description + "."
        case .invalidFlag:
            "Run \(member.record.command("edit ec \(name)")) and correct spec.args."
        case .membershipMismatch: "Compare the members in \(describe) with `etcdctl member list`."
        case .peersUnreachable: "Run \(describe) to see why the other members do not run."
        case .permissionDenied: "Allow the controller's user to use the data directory and the ports of the member."
        case .tooManyOpenFiles:
            "Raise LimitNOFILE= in the controller's systemd unit (or `ulimit -n`), then restart the controller."
        case .outOfMemory, .killed:
            "Run `dmesg` to see whether the kernel killed it for lack of memory."
        case .memoryLimit: "Run \(member.record.command("edit ec \(name)")) and raise spec.resources.memory."
        case .terminated: ""
        case .panicked, .unexplained: "Read etcd.log in the home directory of the member."
        }
    }

    /// Whether another start cannot succeed.
    ///
    /// The member is started again only after its spec has changed.
    public var isPermanent: Bool {
        switch self {
        case .removedFromCluster, .alreadyBootstrapped, .invalidDowngrade, .invalidFlag, .databaseCorrupt, .logCorrupt,
            .inconsistentData:
            true
        default: false
        }
    }
}
