/// The reason why a member's process ended, found in its exit status and in `EtcdLastWords`.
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
    /// A newer etcd version wrote the data, or runs the cluster.
    case invalidDowngrade
    /// etcd 3.6 finds keys in the v2 store.
    case v2Keys
    /// etcd 3.6 or later finds a client's request of the API v2 in the write-ahead log; a health check of 3.4 is one.
    case v2Requests
    /// etcd 3.7.0 to 3.7.3 find the requests of the API v2 with which 3.5 announces its members.
    case oldLog
    /// etcd does not know a flag or rejects its value.
    case invalidFlag
    /// The initial cluster of the member lacks its own name or peer URL.
    case notInInitialCluster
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
    /// etcd panicked with unknown words, which prove no damage.
    case panicked
    /// The exit status and the log do not show the reason.
    case unexplained

    /// Where the cause lies, which decides what may be done about it.
    package enum Origin: Sendable {
        /// The data is damaged; only this justifies new data.
        case data
        /// This version of etcd refuses data that is whole, and would refuse that of a new member too.
        case version
        case settings
        /// The other members do not accept this one, or do not answer.
        case cluster
        case machine
        /// A signal has ended the process.
        case signal
        case unknown
    }

    package var origin: Origin {
        switch self {
        case .databaseCorrupt, .logCorrupt, .inconsistentData: .data
        case .invalidDowngrade, .v2Keys, .v2Requests, .oldLog: .version
        case .invalidFlag, .notInInitialCluster: .settings
        case .removedFromCluster, .alreadyBootstrapped, .membershipMismatch, .peersUnreachable: .cluster
        case .portInUse, .diskFull, .fileTooLarge, .diskFailure, .permissionDenied, .tooManyOpenFiles, .outOfMemory,
            .memoryLimit:
            .machine
        case .terminated, .killed: .signal
        case .panicked, .unexplained: .unknown
        }
    }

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
        case .invalidDowngrade: "a newer etcd version wrote the data, or runs the cluster"
        case .v2Keys: "this version of etcd refuses keys of the API v2"
        case .v2Requests: "this version of etcd refuses requests of the API v2 in the write-ahead log"
        case .oldLog: "this version of etcd cannot read the entries of etcd 3.5 in the write-ahead log"
        case .notInInitialCluster: "--initial-cluster lacks the name or the peer URL of the member"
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

    /// What lets the member start, whatever runs it; empty if nothing needs to be done.
    package var remedy: Remedy {
        switch self {
        case .portInUse: "Find that process with `ss -ltnp` and stop it."
        case .diskFull: "Free disk space."
        case .fileTooLarge: "Raise LimitFSIZE= of the service."
        case .diskFailure: "Run `dmesg --level=err,warn`, and repair or replace the disk."
        case .databaseCorrupt, .logCorrupt, .inconsistentData, .alreadyBootstrapped, .removedFromCluster,
            .membershipMismatch:
            "Unless the controller runs the member, run `lodestone recover --here` as root on its machine."
        case .invalidDowngrade: "Give the member the newer version of etcd again."
        case .v2Keys, .v2Requests, .oldLog: "Give the member its former version of etcd again."
        case .invalidFlag: "Correct or remove that setting; a new version may have renamed it."
        case .notInInitialCluster: "Give --name and --initial-advertise-peer-urls the values of one entry in that list."
        case .peersUnreachable: "Run `lodestone check` as root on the machines of the other members."
        case .permissionDenied:
            "Allow etcd to use that file or port; SELinux, AppArmor and the sandbox of a unit can forbid it too."
        case .tooManyOpenFiles: "Raise LimitNOFILE= of the service."
        case .outOfMemory, .memoryLimit:
            "Give the machine, the service or the Pod more memory; `dmesg --level=err,warn` shows which lacked it."
        case .killed: "Run `dmesg --level=err,warn` to see whether the kernel killed it for lack of memory."
        case .terminated: ""
        case .panicked, .unexplained: "Read the log of etcd."
        }
    }

    /// What prevents this end at an upgrade, in sentences; nil if no upgrade causes it.
    package var preparation: String? {
        switch self {
        case .v2Keys:
            "Stop all clients of the API v2, and copy the keys that you need with the migration method V2ToV3. Delete "
                + "all keys and directories of that API, and remove --enable-v2. Then \(Self.raftSnapshot)"
        case .v2Requests:
            "Stop all clients of the API v2, delete its keys and directories, and remove --enable-v2. Skip no minor "
                + "version. When all members run etcd 3.5, \(Self.raftSnapshot)"
        case .oldLog:
            "Use etcd 3.7.4 or later, and skip no minor version. Otherwise, when all members run etcd 3.6, "
                + Self.raftSnapshot
        default: nil
        }
    }

    /// The end of a sentence with the step that takes the old entries out of the log that etcd replays at its start.
    package static let raftSnapshot: String =
        "restart one member after the other with --snapshot-count=1, so that each writes a raft snapshot. Remove that "
        + "flag afterwards."

    /// Whether another start cannot succeed.
    ///
    /// The member is started again only after its spec has changed.
    public var isPermanent: Bool {
        [.data, .version].contains(origin) || [.removedFromCluster, .alreadyBootstrapped, .invalidFlag].contains(self)
    }
}
