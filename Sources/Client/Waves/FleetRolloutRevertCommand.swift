import Model

/// `lodestone rollout revert`: undoes an EtcdRollout.
struct FleetRolloutRevertCommand: Command {
    var target: FleetRolloutTarget = FleetRolloutTarget()
    var isDryRun: Bool = false
    var waits: Bool = false
    var timeout: Duration = .seconds(86400)

    static let name: String = "rollout revert"
    static let summary: String = "Give the clusters of a rollout their former values back"
    static let discussion: String = """
        The last wave comes first, with its limit of clusters at once, but without soak, approval or windows. This also
        works after the rollout has ended. A cluster in which a user has edited the same fields keeps that edit.

        A cluster keeps its version if the former one cannot read its data, as after an upgrade from 3.4 to 3.5. A
        cluster that was skipped or hibernated after its change keeps the change too. If there is such a cluster, the
        exit code is 3 with --dry-run, and 1 with --wait.
        """
    static let operands: [Operand<FleetRolloutRevertCommand>] = [FleetRolloutTarget.operand.within(\.target)]
    static let options: [CommandOption<FleetRolloutRevertCommand>] =
        [
            CommandOption("dry-run", \.isDryRun, "Show which clusters have a way back; nothing is changed"),
            CommandOption("wait", \.waits, "Show the progress until the rollout ends or stops"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
        ] + FleetRolloutTarget.options.map { $0.within(\.target) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone rollout revert checks --dry-run", "Show what would be undone."),
        CommandExample("lodestone rollout revert checks --wait", "Undo a rollout."),
    ]
    static let exitCodes: [ExitCode] = [.findings, .unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        guard !isDryRun else { return try await preview(in: session) }
        let (record, connection) = try await target.change(mayBeOver: true, in: session) { rollout in
            try target.requireChange(of: rollout)
            (rollout.spec.revert, rollout.spec.paused) = (true, false)
            return "gives its clusters their former values"
        }
        guard !waits else {
            try await target.follow(record, connection, for: timeout, in: session)
            return .success
        }
        let rollout = try EtcdRollout(answer: record)
        let status = rollout.metadata.command("rollout status \(rollout.metadata.name) --wait")
        try session.console.note("to see whether a cluster is not reverted, run \(status)")
        return .success
    }

    private func preview(in session: Session) async throws -> ExitCode {
        let (record, connection) = try await target.read(in: session)
        let rollout = try EtcdRollout(answer: record)
        try target.requireChange(of: rollout)
        let status = rollout.status
        let client = connection.client.warning { _ in }
        var (table, code) = (TextTable(["CLUSTER", "FORMER VALUES", "NOTE"]), ExitCode.success)
        let changed = status.waves.reversed().flatMap(\.clusters).filter {
            [.changing, .changed, .failed].contains($0.state) || $0.isLeftChanged
        }
        for entry in changed {
            let parts = entry.name.split(separator: "/").map(String.init)
            let former = entry.former.flatMap { status.formerValues.dropFirst($0).first } ?? [:]
            var note = ""
            do {
                let query = RecordQuery(EtcdCluster.kind, namespace: parts.first, name: parts.last)
                let again = try await client.patch(["spec": rollout.spec.change.specPatch], query, dryRun: true)
                let spec = try await client.get(query)["spec"]
                if entry.state == .edited || spec != again["spec"] {
                    note = "not reverted: a user has changed the same fields, and that edit stays"
                } else if entry.state == .skipped {
                    (note, code) = ("not reverted: it was skipped after its change (\(entry.reason))", .findings)
                } else if spec?["hibernated"] == true {
                    (note, code) = ("not reverted: it is hibernated; wake it before the revert", .findings)
                } else {
                    _ = try await client.patch(["spec": former], query, dryRun: true)
                }
            } catch APIError.refused(let refusal) {
                (note, code) = ("no way back: \(refusal.message)", .findings)
            }
            table.add([.init(entry.name), .init(former.json), .init(note, .yellow)])
        }
        for line in changed.isEmpty ? ["no cluster has the change"] : table.lines(session.console.paint) {
            try session.console.print(line)
        }
        try session.console.print("\(record.reference): nothing was changed (dry run)")
        return code
    }
}
