import Model

/// `lodestone migrate failover`: opens the destination after the loss of the source.
struct MigrateFailoverCommand: Command {
    var isSure = false
    var revisionBump: Int?
    var change = MigrationChange()

    static let name = "migrate failover"
    static let summary = "Open the destination with the data it has, if the source is lost"
    static let discussion = """
        Use this command only if the source is lost. The controller opens the destination for clients without waiting
        for the source. Writes that were not copied are lost. The command shows how many revisions are missing and needs
        --yes.

        With method Exact, the revision of Kubernetes' data is raised, so that its clients read everything again.

        Gateways of the source send their clients to the destination, and end their watches as compacted. Never let
        other clients write to both clusters.

        The controller first applies the changes that it has recorded. To raise the revision, it rebuilds the
        destination, which takes as long as a restore. If that fails, the destination serves without a raise (event
        RevisionNotRaised), as soon as the machines of most members answer: then restart all API servers and their
        clients.

        With several controllers, only the leader records changes. If a former leader is down, start it first: a
        failover waits only about half a minute for its changes.
        """
    static let operands = [MigrationChange.operand.within(\MigrateFailoverCommand.change)]
    static let options: [CommandOption<MigrateFailoverCommand>] =
        [
            CommandOption("yes", short: "y", \.isSure, "Confirm the loss of writes that were not copied"),
            CommandOption(
                "revision-bump", \.revisionBump, placeholder: "NUMBER",
                "Add this number to the revision and compact all older ones; 1000000000 for Kubernetes "
                    + "or behind a gateway, else 0"),
        ]
        + MigrationChange.options.map { $0.within(\.change) }
    static let examples = [
        CommandExample("lodestone migrate failover orders-to-orders2 --yes", "Open the destination for clients.")
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        try await change.make(until: .moved, in: session) { record in
            let status = record.status
            // During a refill, the former copy is still there.
            let hasCopy =
                [.replaying, .ready, .opening].contains(status.phase)
                || status.phase == .seeding && record.spec.method == .exact && status.applied != nil
            guard record.spec.method != .snapshot, hasCopy else {
                throw CommandFailure(
                    "etcdmigration/\(change.name) has the phase \(record.status.phase.rawValue) and the method "
                        + "\(record.spec.method.rawValue); a failover needs the phase Replaying, Ready or Opening, and a method "
                        + "other than Snapshot")
            }
            // The recorded changes are applied before the destination opens.
            let loss = FailoverLoss(status, keeping: status.keptRevision)
            let former = status.recordedElsewhere.map {
                "; a former leader has the changes up to revision \($0), which are kept only if it answers"
            }
            try change.confirm(
                "\(record.spec.destinationRef.name) will have revision \(loss.kept); \(loss.text("would be lost"))"
                    + (former ?? ""), isSure: isSure, in: session)
            record.spec.goal = .failedOver
            record.spec.failoverRevisionBump = revisionBump.map { Int64($0) } ?? record.spec.failoverRevisionBump
        }
    }
}
