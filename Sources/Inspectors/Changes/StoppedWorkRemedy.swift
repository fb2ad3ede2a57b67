import Model

/// Writes the remedies for ``StoppedWork`` from the record.
struct StoppedWorkRemedy {
    let cluster: EtcdCluster

    private static let freeSecretName: Remedy =
        "Copy the Secret that the message names to another name, and delete the original."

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
        case "RightsNotStored":
            return
                "If the cluster refuses the login, run \(edit) and name a Secret with the present password of root in spec.auth.secretRef. Otherwise correct the storage."
        case "MembersDiffer" where cluster.status.rollout?.stopReason != condition.reason:
            return "Run \(metadata.command("inspect \(name) consistency")) and follow its remedy."
        case "WaitingForClients":
            let drop: ShellCommand = metadata.command("annotate ec \(name) \(EtcdCluster.dropOldClients)=true")
            return "Move the clients that the message names. To disconnect them instead, run \(drop)."
        case "NoMachineFits", "MachinesExpected": return placement
        case "CertificatesMissing": return certificates
        case "SecretTaken": return Self.freeSecretName
        case "NoRoom":
            let back: Remedy = withdrawal.map { "To keep the present limits, run \($0)." } ?? withoutLimits
            return "\(back) Otherwise move the members to larger machines with spec.placement.hostSelector."
        case "UnplannedMembers":
            let removals: [ShellCommand] = cluster.status.members.filter { $0.isVoter && $0.peerURL.isEmpty }.map {
                metadata.command("remove-member \(name) \($0.name)")
            }
            if !removals.isEmpty {
                return "Start the missing machine. If it is lost, run \(Remedy(inOrder: removals))."
            }
        default: break
        }
        switch condition.type {
        case .usersReady: return users(condition)
        case .resourcesEnforced: return "\(enforcement(condition.reason)) \(withoutLimits)"
        default: break
        }
        guard condition.type == .progressing, condition.status == .false, let withdrawal else {
            return "Remove the cause that the message names, or run \(edit) and correct the spec."
        }
        let remedy: Remedy = "To take back what cannot be applied, run \(withdrawal). To correct it, run \(edit)."
        guard cluster.status.rollout?.stopReason == condition.reason else { return remedy }
        return "\(remedy) To try the same spec again, run \(metadata.command("upgrade \(name) --retry"))."
    }

    private func users(_ condition: Condition) -> Remedy {
        let (metadata, auth): (ObjectMeta, ClusterAuth) = (cluster.metadata, cluster.spec.auth ?? ClusterAuth())
        let logins: [(field: String, user: String, secret: String)] =
            [("spec.auth.secretRef", "root", auth.secretRef.name)]
            + auth.users.enumerated().compactMap { index, user in
                user.secretRef.map { ("spec.auth.users[\(index)].secretRef", user.name, $0.name) }
            }
        func writing(_ password: String, into secret: String) -> Remedy {
            "Run \(metadata.command("edit secret \(secret)")), and add \(password) as stringData.password."
        }
        switch (condition.reason, logins.first { $0.user == cluster.status.auth?.failedUser }) {
        case ("SecretInvalid", let login?) where logins.count(where: { $0.secret == login.secret }) > 1:
            return "Two users share the Secret \(login.secret). Run \(edit), and give \(login.field) a new name. "
                + "The controller creates that Secret."
        case ("SecretInvalid", let login?):
            let change: Value = ["stringData": ["username": .string(login.user)]]
            let correct: ShellCommand = metadata.command("patch secret \(login.secret) -p \(change.json)")
            return
                "If the Secret is meant for \(login.user), run \(correct). Otherwise name another one in \(login.field)."
        case ("SecretIncomplete", let login?):
            return "\(writing("the password of \(login.user)", into: login.secret)) To get a random password instead, "
                + "which the clients then need, run \(metadata.command("delete secret \(login.secret)"))."
        case ("RootPasswordUnknown", _):
            let enable: Remedy =
                auth.enabled
                ? "" : " Then run \(patch(["auth": ["enabled": true]])), and set it back when UsersReady is True."
            return writing("the password that root has in etcd", into: auth.secretRef.name) + enable
        case ("RoleMissing", _):
            // Other roles that the spec lacks may exist in etcd, and would lose their permissions.
            guard let missing = cluster.status.auth?.missingRole, !auth.roles.contains(where: { $0.name == missing })
            else { break }
            var role: ClusterRole = ClusterRole()
            role.name = missing
            let add: ShellCommand = patch(["auth": ["roles": (auth.roles + [role]).encoded]])
            return "To create the role without permissions, run \(add). Then add its permissions to spec.auth.roles."
        default: break
        }
        return "Run \(metadata.command("inspect \(name) health")) and follow its remedy. The controller retries."
    }

    private var certificates: Remedy {
        if cluster.status.tls?.reason == "SecretTaken" { return Self.freeSecretName }
        if cluster.status.tls?.memberWithoutCertificate != nil {
            let size: Value = .integer(Int64(max(1, voters.isMultiple(of: 2) ? voters - 1 : voters)))
            return "Run \(patch(["size": size])). Raise the size again when the change of TLS has ended."
        }
        guard let secret = cluster.spec.tls?.secretRef?.name else {
            return "Restore the Secret with the cluster's authority from a backup of the controller."
        }
        let own: ShellCommand = patch(["tls": ["automatic": true, "secretRef": .null]])
        return "Store ca.crt, tls.crt and tls.key in the Secret \(secret), as the message asks. To use certificates of "
            + "Lodestone instead, which the clients then need, run \(own)."
    }

    /// The step on the machines that do not enforce limits.
    private func enforcement(_ reason: String) -> Remedy {
        let hosts: [String] = cluster.status.members.filter { $0.resources?.reason == reason }.map(\.host)
        let names: String = Set(hosts).sorted().joined(separator: ", ")
        let step: String =
            switch reason {
            case "NotAService": "install the package of Lodestone and use its systemd service"
            case "CgroupV1": "boot with the kernel option systemd.unified_cgroup_hierarchy=1"
            default: "set Delegate=cpu memory in the unit of Lodestone and restart the service"
            }
        return "On \(names.isEmpty ? "that machine" : "machine \(names)"), \(step)."
    }

    private var withoutLimits: Remedy {
        var free: EtcdClusterSpec = cluster.spec
        (free.resources, free.autopilot) = (nil, cluster.spec.autopilot?.limited(to: nil))
        guard free != cluster.spec else { return "Free memory on the machine." }
        let change: Value = Value.mergePatch(from: cluster.spec.encoded, to: free.encoded)
        return "To restart the members without limits, run \(patch(change))."
    }

    /// Takes back what keeps members off the machines.
    private var placement: Remedy {
        var remedy: Remedy = Remedy()
        if let host = cluster.status.placement?.closedHost, cluster.spec.pool.isEmpty {
            remedy += "To use machine \(host) again, run `lodestone host uncordon \(shell: host)`. "
        }
        if cluster.status.placement?.hostWithoutLabels != nil, cluster.spec.placement?.hostSelector.isEmpty == false {
            remedy += "To allow machines without the labels, run \(patch(["placement": ["hostSelector": .null]])). "
        }
        if let size = presentSize, size < cluster.spec.size ?? size {
            remedy += "To keep the present size, run \(patch(["size": .integer(Int64(size))])). "
        }
        guard cluster.spec.pool.isEmpty else {
            return
                "\(remedy)Give Kubernetes what the Pod waits for; `lodestone describe ehp \(shell: cluster.spec.pool)` names it."
        }
        return "\(remedy)The work continues when a machine has what the message names, or when such a machine joins."
    }

    /// The remedy for a deletion of the cluster that does not end.
    func deletion(among migrations: [EtcdMigration]) -> Remedy {
        let metadata: ObjectMeta = cluster.metadata
        if let remedy = Self.remedy(awaiting: cluster.status.lastOperation?.awaitedHosts ?? []) { return remedy }
        guard let holder = migrations.first(where: { metadata.finalizers.contains($0.sourceHold) }) else {
            return Self.deletion(of: EtcdCluster.kind, metadata, status: [:])
        }
        let delete: ShellCommand = holder.metadata.command("delete em \(holder.moveName)")
        guard cluster.status.retirement?.isAtRest != true else {
            return "The migration \(holder.moveName) still holds the cluster. Run \(delete); the cluster stays frozen."
        }
        return
            "The migration \(holder.moveName) keeps the cluster frozen. Make sure that no client uses the cluster, "
            + "because it may accept writes again. Then run \(delete)."
    }

    /// The remedy for the deletion of any record.
    static func deletion(of kind: Kind, _ metadata: ObjectMeta, status: Value) -> Remedy {
        let record: ShellCommand = "\(kind.singular) \(metadata.name)"
        guard metadata.finalizers.contains(where: { $0.hasPrefix("lodestone.dev/") }) else {
            let change: Value = ["metadata": ["finalizers": .null]]
            return
                "Another program has set the finalizers \(metadata.finalizers.joined(separator: ", ")). If it no longer "
                + "runs, run \(metadata.command("patch \(record) -p \(change.json)"))."
        }
        guard kind == EtcdMigration.kind else {
            return "Correct the error that the message names on the machine of the member. The controller retries."
        }
        let abandon: ShellCommand = metadata.command("annotate \(record) \(EtcdMigration.abandonedSource)=true")
        if let retired = status["retiredCluster"]?.string, !retired.isEmpty {
            return "Move the clients that still use \(retired). To give up their leases instead, run \(abandon)."
        }
        guard status["freezeTime"] != nil else {
            return "Start the destination of the migration; the deletion waits for it."
        }
        return
            "Start the source, so that the controller can lift its freeze. If the source no longer exists, run \(abandon)."
    }

    /// The remedy for work that waits for silent machines; nil if there are none.
    static func remedy(awaiting hosts: [String]) -> Remedy? {
        guard !hosts.isEmpty else { return nil }
        let removals: Remedy = Remedy(inOrder: hosts.map { "lodestone host remove \(shell: $0) --force" })
        return
            "Start the agent on \(hosts.joined(separator: ", ")). Only for a machine that never returns, run \(removals)."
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
    private var presentSize: Int? { [1, 3, 5, 7].contains(voters) ? voters : nil }

    private var voters: Int { cluster.status.members.count { $0.isVoter && $0.phase != .stopped } }

    private func patch(_ spec: Value) -> ShellCommand { cluster.metadata.patchCommand(["spec": spec]) }
}
