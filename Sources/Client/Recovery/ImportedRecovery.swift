import Archive
import Diagnosis
import Etcd
import Model

/// `lodestone recover` for an Imported cluster: prints the steps for each member's machine, and confirms their result.
struct ImportedRecovery {
    let command: RecoverCommand
    let connection: Connection
    let session: Session

    private var name: String { command.cluster }
    private var isChosen: Bool { command.past.point != nil || command.past.incarnation != nil || command.source != nil }
    private var query: RecordQuery { RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: name) }

    func run() async throws -> ExitCode {
        let deadline = ContinuousClock.now + command.timeout
        guard !command.isDryRun else {
            try await showSteps(for: try EtcdCluster(answer: try await connection.client.get(query)))
            return .success
        }
        await observe()
        var record = try EtcdCluster(answer: try await connection.client.get(query))
        let backups: [EtcdBackup] = try await connection.client.records(
            RecordQuery(EtcdBackup.kind, namespace: connection.namespace))
        let progress = ImportedProgress(of: record, backups: backups.filter { $0.spec.clusterRef.name == name })
        let isConfirmed = progress.restoredID(of: record) != nil || !isChosen && progress.wasRestored(record)
        if !isConfirmed {
            guard isChosen || !ImportedProgress.serves(record) else {
                throw CommandFailure(
                    "etcdcluster/\(name) has a quorum, so nothing was changed; to set it back, name a state with "
                        + "--at-time, --at-revision or --from; to repair one member, run \(record.nodeRecovery) on its node"
                )
            }
            try await showSteps(for: record)
            guard command.waits else {
                try session.console.note(
                    "when the members run, confirm them with \(connection.command("recover \(name)"))")
                return .success
            }
            record = try await wait(until: deadline) {
                progress.restoredID(of: $0) == nil ? "no restored member answers" : nil
            }
        }
        let id = progress.restoredID(of: record) ?? record.status.clusterID
        _ = try await connection.client.change(query) { (record: inout EtcdCluster) in
            record.metadata.annotations[EtcdCluster.acceptedClusterID] = id
        }
        return try await confirm(id, until: deadline)
    }

    /// Waits until the cluster that the record has accepted serves and has a backup.
    func confirm(_ id: String, until deadline: ContinuousClock.Instant) async throws -> ExitCode {
        guard command.waits else {
            try session.console.state("etcdcluster/\(name): the restored cluster is accepted", besides: command.output)
            return .success
        }
        await observe()
        let record: EtcdCluster = try await wait(until: deadline) { ImportedProgress.missing(in: $0, accepting: id) }
        try session.console.state(
            "etcdcluster/\(name): \(ImportedProgress.result(of: record))", besides: command.output)
        return .success
    }

    /// Has the controller ask the members now, because its status can be older than their loss or their start.
    func observe() async {
        var inspection = InspectCommand()
        (inspection.cluster, inspection.only, inspection.connection) = (
            name, InspectionChoice(.health), command.connection
        )
        inspection.timeout = .seconds(30)
        // Without this inspection, the next regular observation shows the same.
        _ = try? await inspection.run(in: session.silent)
    }

    private func showSteps(for record: EtcdCluster) async throws {
        var source = StateOptions()
        source.past = command.past
        source.past.backup = command.source
        let plan = try await StateFile.head(of: source.feed(of: name, connection, isPlanOnly: true)).plan
        let bump = MemberChoice.bump(from: plan.revision, highest: plan.highestRevision, wish: command.revisionBump)
        let names = MemberChoice.voters(of: record).map(\.name)
        let directory: String? =
            command.dataDirectory
            ?? (ImportedPods(of: record) == nil || command.output.isDocument ? nil : PodSteps.directory)
        let place: [String] = directory.map { ["--data-dir", $0] } ?? ["--find-data-dir"]
        let steps = (names.isEmpty ? ["NAME"] : names).map { member in
            let own: ShellCommand = "--member \(member) \(place)"
            return (member, record.metadata.command("restore member \(name) \(own) \(plan.arguments(bump: bump))").line)
        }
        try session.warn(ofState: plan.warnings)
        guard !command.output.isDocument else {
            let documents = steps.map { member, line -> Value in ["member": .string(member), "command": .string(line)] }
            return try session.console.write(command.output.text(of: .array(documents)))
        }
        let seen = record.history.flatMap { history in
            history.seenTime.map { " The controller last saw revision \(history.highestRevision) at \($0)." }
        }

        let files: String = plan.backup.nodeFiles == nil ? "" : "; --kubeadm, --k3s or --rke2 also restores its files"
        let state: String =
            "The backup \(plan.backup.name) and the change log give revision \(plan.revision).\(seen ?? "")"
        let storage: String =
            plan.directAccess
        if let pods = ImportedPods(of: record) {
            let lines: [String] = PodSteps(pods: pods, commands: steps, storage: storage).lines
            return try session.console.print(([state, ""] + lines).joined(separator: "\n"))
        }
        // A backup is at STORAGE/NAMESPACE/CLUSTER/INCARNATION/NAME, and `recover` chooses among all of them.
        let end: String.Index? = plan.location.ranges(of: "/\(connection.namespace)/\(name)/").last?.lowerBound
        let root: ShellCommand = "--from \(plan.location[..<(end ?? plan.location.endIndex)])"
        let advice: [String] = [
            "To lose the least, run this as root on each affected node, first on one that still has its data:",
            "     \(record.nodeRecovery.line)",
            "   An erased node also needs \(root.line)\(plan.accessWords)",
            "It repairs static Pods and services of systemd. The steps below set all members back instead.", "",
        ]
        let lines =
            (isChosen ? [] : advice) + [
                state, "",
                "1. Stop etcd on all members. With kubeadm, move etcd.yaml from /etc/kubernetes/manifests to /etc/kubernetes.",
                "   With systemd or k3s, stop the service; with RKE2, run rke2-killall.sh.",
                "2. On each member's machine, run its command\(files):",
            ] + steps.map { "     \($0.1)" } + [
                "   A machine that cannot reach the controller also needs \(storage)",
                "3. Start etcd on all members with its usual flags.",
            ]
        for line in lines { try session.console.print(line) }
    }

    /// Follows the record until nothing is missing.
    private func wait(
        until deadline: ContinuousClock.Instant, missing: (EtcdCluster) -> String?
    ) async throws -> EtcdCluster {
        let document = try await connection.client.get(query)
        let again: String = connection.command("recover \(name)")
        return try await FollowedRecord<EtcdCluster>(
            client: connection.client, query: query, limit: max(.zero, deadline - .now),
            late: { "etcdcluster/\(name): after \(command.timeout.goText), \($0); to continue, run \(again)" },
            gone: "etcdcluster/\(name) was deleted"
        ).follow(from: document) { latest, seen in
            guard let lack = missing(latest) else { return true }
            if seen.replace(with: lack) { try session.console.note("waiting: \(lack)") }
            return false
        }.record
    }
}
