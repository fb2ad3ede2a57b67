import Archive
import KeyText
import Model

/// `lodestone recover` with a time or a revision for a Local cluster: shows the loss, backs up, and sets the cluster back.
struct LocalSetBack {
    let command: RecoverCommand
    let record: EtcdCluster
    let connection: Connection
    let session: Session

    /// How many changed keys are counted for the loss.
    private static let mostKeys: Int = 10_000

    private var name: String { record.metadata.name }

    /// The state, and what is given up for it.
    private struct Plan {
        let state: StatePlan
        /// The record of the backup from which the state is built.
        let base: String
        /// The keys that were written since; nil if the change log does not show them.
        let changes: String?
    }

    func run() async throws -> ExitCode {
        let plan: Plan = try await plan()
        try show(plan)
        guard !command.isDryRun else { return .success }
        let question: String = "Stop etcdcluster/\(name), and set it back to revision \(plan.state.revision)?"
        guard try command.isApproved || session.console.ask(question, to: "recover") else {
            try session.console.note("nothing was changed")
            return .failure
        }
        var request: RecoveryRequest = RecoveryRequest(command, connection: connection, session: session)
        let present: EtcdBackup? = try await backUpPresent()
        request.revision = plan.state.revision
        request.presentBackup = present?.metadata.name
        try await request.recover(from: plan.base, formerly: record)
        guard let present, let stored = present.status.revision else { return .success }
        let undo: ShellCommand = await returning(to: present, at: stored)
        try session.console.state("To return to the former state, run \(undo).", besides: command.output)
        return .success
    }

    /// The command for the last state of the former members; their change log has the writes after that backup.
    private func returning(to backup: EtcdBackup, at stored: Int64) async -> ShellCommand {
        var past: PastOptions = PastOptions()
        past.incarnation = backup.status.incarnation
        // The backup alone is a way back too.
        let logged: Int64? = try? await state(at: past).revision
        let revision: Int64 = max(stored, logged ?? stored)
        return record.metadata.command("recover \(name) --from \(backup.metadata.name) --at-revision \(revision)")
    }

    private func state(at past: PastOptions) async throws -> StatePlan {
        var source: StateOptions = StateOptions()
        source.past = past
        return try await StateFile.head(of: source.feed(of: name, connection, isPlanOnly: true)).plan
    }

    private func plan() async throws -> Plan {
        var past: PastOptions = command.past
        past.backup = command.source
        let state: StatePlan = try await state(at: past)
        let backups: [EtcdBackup] = try await connection.client.records(
            RecordQuery(EtcdBackup.kind, namespace: connection.namespace))
        let found: EtcdBackup? = backups.first {
            $0.spec.clusterRef.name == name && $0.storedName == state.backup.name
                && $0.status.incarnation == state.backup.cluster.incarnation
        }
        guard let base = found else {
            throw CommandFailure(
                "the backup \(state.backup.name) has no record on this controller, so only a new cluster can get its "
                    + "data; see \"lodestone restore --help\"")
        }
        return Plan(
            state: state, base: base.metadata.name, changes: isOfPresent(state) ? await changes(after: state) : nil)
    }

    private func isOfPresent(_ state: StatePlan) -> Bool {
        state.backup.cluster.incarnation == record.backupIncarnation
    }

    private func changes(after state: StatePlan) async -> String? {
        var query: ChangeQuery = ChangeQuery()
        query.since = PastPoint(revision: state.revision)
        query.keys.limit = Self.mostKeys
        let cluster: RecordQuery = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: name)
        var text: ChangesText = ChangesText()
        var hasMore: Bool = false
        // The loss is then stated in revisions alone.
        try? await connection.client.changes(of: cluster, query, isRevealed: false) { page in
            text.count(page)
            hasMore = page.hasMore
        }
        return text.totals.map { hasMore ? "at least \($0)" : $0 }
    }

    private func show(_ plan: Plan) throws {
        let state: StatePlan = plan.state
        try session.warn(ofState: state.warnings)
        let highest: Int64 = max(state.highestRevision, record.status.revision ?? state.revision)
        let lost: Int64? = isOfPresent(state) ? highest - state.revision : nil
        guard !command.output.isDocument else {
            var choice: RecoveryChoice = RecoveryChoice()
            choice.name = plan.base
            choice.isBackup = true
            choice.isPast = true
            choice.revision = state.revision
            choice.time = state.time
            choice.loss = lost == nil ? .unknown : .atLeast
            choice.lostRevisions = lost
            choice.seenRevision = highest
            return try session.console.write(command.output.text(of: [choice].encoded))
        }
        let time: String = state.time.map { " at \($0.wholeSeconds)" } ?? ""
        let loss: String =
            lost.map { "\($0.counted("revision")) so far, and all writes until the members stop" }
            ?? "the present history, which is another one than that of this state"
        var lines: [String] = [
            "State    revision \(state.revision)\(time), from etcdbackup/\(plan.base)", "Loss     \(loss)",
        ]
        if let changes = plan.changes {
            let list: ShellCommand = record.metadata.command("changes \(name) --since-revision \(state.revision)")
            lines.append("         keys since then: \(changes); see \(list)")
        }
        let first: String = backsUp ? "back up the present state, " : ""
        let raise: String = command.revisionBump == 0 ? "" : ", with a raised revision"
        lines += [
            "Plan     \(first)build and verify this state, and stop the members",
            "         start them with it at the same endpoints\(raise); their former data stays in quarantine",
        ]
        for line in lines { try session.console.state(line, besides: command.output) }
    }

    /// Without a quorum there is nothing to back up, and the controller proves that none can return.
    private var backsUp: Bool { ![.quorumLost, .failed].contains(record.status.phase) }

    private func backUpPresent() async throws -> EtcdBackup? {
        guard backsUp else { return nil }
        var backup: BackupCommand = BackupCommand()
        backup.cluster = name
        backup.timeout = command.timeout
        let made: EtcdBackup = try await backup.make(connection, in: session)
        try session.console.note("etcdbackup/\(made.metadata.name) has the present state")
        return made
    }
}
