import Model

/// `lodestone migrate failover`: lets a standby serve the clients.
struct MigrateFailoverCommand: Command {
    var isSure = false
    var losesWrites: Bool = false
    var revisionBump: Int?
    var acceptance: RiskAcceptance = RiskAcceptance()
    var change = MigrationChange()

    static let name = "migrate failover"
    static let summary = "Open the destination now, with the data it has if the source is lost"
    static let discussion = """
        The controller first checks the source. If it serves, the failover is a cut-over that keeps all writes, leases
        and revisions. Like any cut-over, it waits for its risks. Use --lose-writes if it is not possible, or takes
        too long.

        If the source is lost, the controller stops its gateways and opens the destination. Writes that were not copied
        are lost, and a client that still reaches the source can hold a lock that the destination gives to another.
        The command shows how many revisions are missing and needs --yes. The rest of this text is about that case.

        With method Exact, the revision is raised, so that all clients that watch read everything again.

        Gateways of the source send their clients to the destination, and end their watches as compacted. Never let
        other clients write to both clusters.

        The controller first applies the changes that it has recorded. To raise the revision, it rebuilds the
        destination, which takes as long as a restore. If that fails, the destination serves without a raise (event
        RevisionNotRaised), as soon as the machines of most members answer: then restart all clients that watch.
        The same holds if a machine of the destination does not answer.

        With several controllers, only the leader records changes. If a former leader is down, start it first: a
        failover waits only about half a minute for its changes.
        """
    static let operands = [MigrationChange.operand.within(\MigrateFailoverCommand.change)]
    static let options: [CommandOption<MigrateFailoverCommand>] =
        [
            CommandOption("yes", short: "y", \.isSure, "Confirm the loss of writes that were not copied"),
            CommandOption("lose-writes", \.losesWrites, "Give up the source and its newer writes, even if it serves"),
            CommandOption(
                "revision-bump", \.revisionBump, placeholder: "NUMBER",
                "Add this number to the revision and compact all older ones; 1000000000 if not given"),
            RiskAcceptance.option.within(\.acceptance),
        ]
        + MigrationChange.options.map { $0.within(\.change) }
    static let examples = [
        CommandExample("lodestone migrate failover orders-to-orders2 --yes", "Open the destination for clients.")
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func complaint() -> String? { acceptance.complaint }

    func run(in session: Session) async throws -> ExitCode {
        let safeFreeze: MigrationFreeze? = try await freezeWithUsers(in: session)
        return try await change.make(until: .moved, in: session) { record in
            let status = record.status
            // During a refill, the former copy is still there.
            let hasCopy =
                [.replaying, .ready, .opening].contains(status.phase)
                || status.phase == .cutOver && record.spec.goal == .failedOver
                || status.phase == .seeding && record.spec.method == .exact && status.applied != nil
            guard record.spec.method != .snapshot, hasCopy else {
                throw CommandFailure(
                    "etcdmigration/\(change.name) has the phase \(record.status.phase.rawValue) and the method "
                        + "\(record.spec.method.rawValue); a failover needs the phase Replaying, Ready or Opening, and a method "
                        + "other than Snapshot")
            }
            let stored: EtcdMigration = record
            let isHeard: Bool = status.lagRevisions != nil && !losesWrites && !record.spec.failoverLosesWrites
            if let safeFreeze, isHeard, record.spec.cutover.freeze == .alarm, status.freezeTime == nil {
                record.spec.cutover.freeze = safeFreeze
            }
            record.spec.goal = .failedOver
            acceptance.add(to: &record.spec)
            if losesWrites { record.spec.failoverLosesWrites = true }
            record.spec.failoverRevisionBump = revisionBump.map { Int64($0) } ?? record.spec.failoverRevisionBump
            try change.confirm(record, replacing: stored, isSure: isSure || losesWrites)
        }
    }

    /// The freeze for a source with users, which a standby did not need; nil if the spec can stay.
    private func freezeWithUsers(in session: Session) async throws -> MigrationFreeze? {
        let connection: Connection = try await change.connection.connect(in: session)
        let query: RecordQuery = RecordQuery(EtcdMigration.kind, namespace: connection.namespace, name: change.name)
        guard let spec = try await connection.client.find(query).map(EtcdMigration.init(answer:))?.spec,
            spec.reverses == nil, spec.cutover.freeze == .alarm
        else { return nil }
        return try await MigrationFreeze.withUsers(for: spec, connection)
    }
}
