import Archive
import Diagnosis
import Etcd
import Inspectors
import Model
import NodeReading
import NodeRepair

/// The result of `lodestone restore member` as text, with the next steps.
struct MemberRestoreReport {
    let command: RestoreMemberCommand
    let plan: StatePlan
    let restore: MemberRestore
    let outcome: MemberRestore.Outcome
    /// The record, if the data came through the controller.
    let record: EtcdCluster?
    /// The server of k3s or RKE2 that runs the member.
    let server: RancherServer?
    /// Why that server cannot use the data.
    let tokenProblem: String?
    /// Whether the directory had the tombstone of a removed member.
    let hadTombstone: Bool
    /// The node files; nil if none were restored.
    let files: NodeFileReport?
    let proof: MemberRestoreProof

    func show(directory: String, kept: [String], _ session: Session) throws {
        let (console, id) = (session.console, outcome.cluster.id.text)
        let raised = outcome.bump > 0 ? ", raised to \(plan.revision + outcome.bump) and compacted" : ""
        session.result?.add([
            "member": .string(restore.name), "clusterID": .string(id), "backup": .string(plan.backup.name),
            "revision": .integer(plan.revision), "raisedRevision": .integer(plan.revision + outcome.bump),
            "dataDirectory": .string(directory), "formerData": kept.last.map { Value.string($0) } ?? Value.null,
            "nodeFiles": files?.document ?? Value.null, "proven": .bool(proof.isProven),
        ])
        let rows: [(String, String?)] = [
            ("Member", restore.name), ("Members", MemberChoice.list(restore.members)), ("Cluster ID", id),
            ("Backup", plan.backup.name), ("Revision", "\(plan.revision)\(raised)"),
            ("State of", plan.shownTime), ("Keys", "\(restore.summary.liveKeys)"),
            ("Written", "\(directory)/member"), ("Former data", kept.isEmpty ? nil : kept.listed),
            ("Tombstone", hadTombstone ? "renamed, so that the server keeps the restored data" : ""),
            ("Node files", files?.summary ?? unusedFiles), ("Proof", proof.summary),
        ]
        for line in console.paint.figures(rows.map { ($0, $1?.inert) }, width: 13) { try console.print(line) }
        try session.warn(ofState: plan.warnings)
        if let tokenProblem { try session.warnOnce(tokenProblem) }
        if let warning = server?.erasedWarning { try session.warnOnce(warning) }
        try files?.warn(in: session)
        if let old = (try? command.distribution.read(in: session))?.version,
            StaticPod.isTooOld(old, for: plan.backup.etcdVersion)
        {
            try session.warnOnce(
                "the manifest has etcd \(old), which is older than the data; give it the image of \(plan.backup.etcdVersion.inert)"
            )
        }
        let others = restore.members.map(\.name).filter { $0 != restore.name }.sorted()
        if let record, record.status.incarnation == id, !others.isEmpty {
            return try console.print("\nOther members were restored in the same way. \(start(isAlone: true))")
        }
        if let record, !others.isEmpty, record.status.readyMembers > 0 {
            try session.warnOnce(
                "members of the former cluster served when the controller last saw them; this member does not join them"
            )
        }
        if !others.isEmpty {
            let how = server.map { " (\($0.stopping))" } ?? ""
            try console.print("\nStop etcd on the other members\(how), and restore the same state on their machines:")
            for name in others { try console.print("  " + same(for: name, in: directory, session).line) }
            if record != nil {
                try console.print(
                    command.isControllerOpen
                        ? "A machine that cannot reach the controller also needs \(plan.directAccess)."
                        : "They read the storage, because the controller is on loopback; copy the key file there, and the backups if they are only here."
                )
            }
        }
        try console.print("\n\(start(isAlone: others.isEmpty))")
        if proof.node != nil, !proof.isProven {
            try console.print("No etcd has read this data yet; run `lodestone check` when all members have started.")
        }
        let owner = plan.backup.cluster
        guard !owner.name.isEmpty, record?.spec.provider != .local else { return }
        let confirmation = ObjectMeta(name: "", namespace: owner.namespace).command("recover \(owner.name)")
        try console.print("Then run \(confirmation), so that the record accepts the restored cluster.")
    }

    private var unusedFiles: String {
        guard plan.backup.nodeFiles != nil, command.nodeFiles.mode != .skip else { return "" }
        guard !command.distribution.isGiven else {
            return "not written; for them, add --only-node-files and --member with the name of their node"
        }
        return "not written; for them, run the command with --only-node-files and --kubeadm, --k3s or --rke2"
    }

    private func start(isAlone: Bool) -> String {
        server?.startSteps(tokenProblem: tokenProblem, isAlone: isAlone).joined(separator: "\n")
            ?? files?.start ?? "Start etcd with its usual flags\(isAlone ? "" : " on all members")."
    }

    /// The command that gives another member the same data and cluster ID at any later time.
    private func same(for member: String, in directory: String, _ session: Session) -> ShellCommand {
        let owner = command.owner.map { ["--owner", $0.argument] } ?? []
        // Another machine can have another directory and other numbers for its users.
        let isFound: Bool = command.findsDirectory && !command.distribution.isGiven && proof.node != nil
        let place: [String] = isFound ? ["--find-data-dir"] : ["--data-dir", directory] + owner
        let own: ShellCommand =
            "--member \(member) \(place) --initial-cluster \(MemberChoice.list(restore.members))"
        let state = plan.arguments(bump: outcome.bump) + (files?.restore.arguments ?? [])
        if let record, command.isControllerOpen {
            return record.metadata.command("restore member \(record.metadata.name) \(own) \(state)")
        }
        var direct: StateOptions = command.source
        if let record {
            direct.reading.keyFile =
                plan.backup.stored.encryption == nil ? nil : direct.reading.keyFile ?? ProtectionOptions().keyFile
            if let s3 = record.spec.backup?.storage.s3 {
                direct.access.endpoint = s3.endpoint
                direct.access.region = s3.region
                if !s3.pathStyle { direct.access.style.isHostStyle = true }
            }
        }
        let from = plan.location.isEmpty ? command.location ?? "" : plan.location
        return
            "lodestone restore member --from \(shell: from) \(shell: direct.accessArguments) \(shell: own) \(shell: state)"
    }
}

extension StatePlan {
    /// When the cluster had this state; nil for a snapshot file.
    var shownTime: String? {
        guard !location.isEmpty else { return nil }
        return time.map { "\($0.wholeSeconds)" }
            ?? "\(revision > backup.content.revision ? "after " : "")\(backup.finished.wholeSeconds)"
    }

    /// What `--from` needs besides the location, as the end of a sentence.
    var accessWords: String {
        let place: String =
            location.hasPrefix("s3://")
            ? " with --s3-endpoint" : location.hasPrefix("rclone:") ? " with --rclone-config" : ""
        return place + (backup.stored.encryption == nil ? "" : " and --key-file")
    }

    /// The options with which a machine reads this state without the controller.
    var directAccess: String { "--from \(shell: location)" + accessWords }

    /// The options of `lodestone restore member` that name exactly this state.
    func arguments(bump: Int64) -> [String] {
        // Users and roles can change while the revision stays.
        let point: [String] =
            rights?.isOfBackup == true
            ? [] : rights?.time.map { ["--at-time", "\($0)"] } ?? ["--at-revision", "\(revision)"]
        return (location.isEmpty ? [] : ["--from-backup", backup.name] + point) + ["--revision-bump", "\(bump)"]
    }
}
