public import Model

extension ExitReason {
    /// The remedy for a member of a Local cluster, as one or two sentences; empty if nothing needs to be done.
    ///
    /// Whether the controller restarts the member is not part of it: see `MemberExit.isRestarted`.
    public func remedy(for member: MemberIdentity) -> String {
        let name: String = member.record.name
        let describe: ShellCommand = member.record.command("describe ec \(name)")
        return switch self {
        case .fileTooLarge:
            "Raise LimitFSIZE= in the controller's systemd unit (or `ulimit -f`), then restart the controller."
        case .databaseCorrupt, .logCorrupt, .inconsistentData, .alreadyBootstrapped: member.recovery
        case .removedFromCluster:
            "The controller adds a new member in its place if spec.size requires one and spec.repair is Automatic."
        case .invalidDowngrade:
            "Restore the data into a new cluster with the newer etcd version: "
                + member.record.command(
                    "restore \(name)-restored --source-cluster \(name) --latest --etcd-version VERSION"
                ).description + "."
        case .v2Keys, .v2Requests, .oldLog:
            "Run \(member.record.command("upgrade \(name) --to VERSION")) with the former version. The next upgrade "
                + "looks for keys of the API v2, and shortens the log first."
        case .invalidFlag: "Run \(member.record.command("edit ec \(name)")) and correct spec.args."
        case .membershipMismatch, .notInInitialCluster:
            "Compare the members in \(describe) with `etcdctl member list`."
        case .peersUnreachable: "Run \(describe) to see why the other members do not run."
        case .permissionDenied: "Allow the controller's user to use the data directory and the ports of the member."
        case .tooManyOpenFiles:
            "Raise LimitNOFILE= in the controller's systemd unit (or `ulimit -n`), then restart the controller."
        case .memoryLimit: "Run \(member.record.command("edit ec \(name)")) and raise spec.resources.memory."
        case .panicked, .unexplained: "Read etcd.log in the home directory of the member."
        case .portInUse, .diskFull, .diskFailure, .outOfMemory, .killed, .terminated: remedy.description
        }
    }
}
