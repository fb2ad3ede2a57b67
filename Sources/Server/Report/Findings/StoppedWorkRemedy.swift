import Model

/// Writes the remedies for ``StoppedWork`` from the record.
///
/// The messages of conditions quote etcd and users, so no command is taken from them.
struct StoppedWorkRemedy {
    let cluster: EtcdCluster

    private var name: String { cluster.metadata.name }
    private var edit: ShellCommand { cluster.metadata.command("edit ec \(name)") }

    /// The remedy for a record that is no cluster.
    static func remedy(for kind: Kind, _ metadata: ObjectMeta) -> Remedy {
        let record: ShellCommand = "\(kind.singular) \(metadata.name)"
        switch kind {
        case EtcdNotifier.kind:
            return "Correct the receiver or its Secret, then run \(metadata.command("notifier test \(metadata.name)"))."
        case EtcdBackup.kind:
            return
                "Create or correct the Secret that the message names. To give the backup up, run \(metadata.command("delete \(record)"))."
        default:
            return
                "Run \(metadata.command("edit \(record)")) and correct the spec. If the record is not needed, run \(metadata.command("delete \(record)"))."
        }
    }

    func remedy(for condition: Condition) -> Remedy {
        let metadata: ObjectMeta = cluster.metadata
        switch condition.reason {
        case EtcdCluster.olderRecordReason: return confirmation
        case "RepairIsManual": return "To let the controller replace the member, run \(patch(["repair": "Automatic"]))."
        case "BackupFailed": return "Correct the storage, then run \(metadata.command("backup \(name)"))."
        case "MembersDiffer" where cluster.status.rollout?.stopReason != condition.reason:
            return "Run \(metadata.command("inspect \(name) consistency")) and follow its remedy."
        case "WaitingForClients":
            let drop: ShellCommand = metadata.command("annotate ec \(name) \(EtcdCluster.dropOldClients)=true")
            return "Move the clients that the message names. To disconnect them instead, run \(drop)."
        default: break
        }
        guard condition.type == .progressing, condition.status == .false, let withdrawal else {
            return "Remove the cause that the message names, or run \(edit) and correct the spec."
        }
        let remedy: Remedy = "To take back what cannot be applied, run \(withdrawal). To correct it, run \(edit)."
        guard cluster.status.rollout?.stopReason == condition.reason else { return remedy }
        return "\(remedy) To try the same spec again, run \(metadata.command("upgrade \(name) --retry"))."
    }

    /// Sets the spec back to what the members run; nil if it has nothing else.
    ///
    /// The quota stays unless nothing else differs: etcd accepts every quota, and the cluster may need the higher one.
    private var withdrawal: ShellCommand? {
        let (wanted, proven): (EtcdClusterSpec, [MemberSettings]) = (cluster.appliedSpec, cluster.provenSettings)
        var running: EtcdClusterSpec = wanted
        for settings in proven {
            if settings.version != wanted.version { running.version = settings.version }
            if settings.args != wanted.args { running.args = settings.args }
            if settings.tuning != wanted.tuning { running.tuning = settings.tuning }
            if settings.resources != wanted.resources { running.resources = settings.resources }
            if settings.walPath != wanted.storage.walPath { running.storage.walPath = settings.walPath }
            if (settings.medium == .memory) != wanted.storage.isInMemory { running.storage.medium = settings.medium }
        }
        if running == wanted, let settings = proven.first { running.storage.quota = settings.quota }
        if running == wanted, let size = presentSize { running.size = size }
        return running == wanted ? nil : patch(Value.mergePatch(from: wanted.encoded, to: running.encoded))
    }

    /// The steps for a record that is older than its cluster.
    private var confirmation: Remedy {
        var present: EtcdClusterSpec = cluster.spec
        present.size = presentSize ?? present.size
        let versions: [EtcdVersion] = cluster.status.members.compactMap { EtcdVersion($0.version) }
        if let newest = versions.max(), let wanted = EtcdVersion(present.version ?? ""), newest > wanted {
            present.version = newest.description
        }
        let difference: Value = Value.mergePatch(from: cluster.spec.encoded, to: present.encoded)
        let keep: Remedy =
            present == cluster.spec || present.provider != .local
            ? "" : "To keep the present members, run \(patch(difference)). "
        let confirm: ShellCommand = cluster.metadata.command("annotate ec \(name) \(EtcdCluster.unconfirmedKey)-")
        return "\(keep)Repeat all other changes of the spec and its Secrets since the backup of the controller. Then "
            + "let the controller apply the record: \(confirm)."
    }

    /// The number of voting members, if a spec can have it.
    private var presentSize: Int? {
        let count: Int = cluster.status.members.count { $0.isVoter && $0.phase != .stopped }
        return [1, 3, 5, 7].contains(count) ? count : nil
    }

    private func patch(_ spec: Value) -> ShellCommand { cluster.metadata.patchCommand(["spec": spec]) }
}
