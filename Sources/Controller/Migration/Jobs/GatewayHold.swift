import Members
import Model
import Plans

/// The orders to all instances of the gateways that one attempt moves; without gateways it does nothing.
struct GatewayHold {
    /// How long a hold outlasts its attempt, so that the freeze is lifted before writes continue.
    private static let margin: Duration = .seconds(10)

    private let work: MigrationWork
    private var ballot: GatewayBallot

    /// Reads the gateways; the attempt is stored, so they get no new instances.
    ///
    /// - Throws: `MigrationFailure` if the spec does not fit them.
    init(_ work: MigrationWork) async throws {
        let (migration, gateways) = (work.migration, try await work.gateways.moving(with: work.migration))
        if migration.status.phase != .completed, let failure = GatewayHandover.objection(migration, gateways) {
            throw failure
        }
        (self.work, ballot) = (work, GatewayBallot(gateways, id: migration.holdID))
    }

    /// Connects every instance to the next cluster, so that a silent or cut-off one is found before any client waits.
    func prepare(for next: EtcdCluster) async throws {
        if work.migration.status.phase != .completed, let failure = GatewayHandover.objection(to: next, ballot.gateways)
        {
            throw failure
        }
        for gateway in ballot.gateways {
            var order = GatewayOrder(.prepare)
            order.cluster = try await work.gateways.upstream(next, gateway)
            try ballot.requirePrepared(await votes(order, to: [gateway]))
        }
    }

    /// Lets writes wait until the deadline; with `isDrained`, it requires that those under way are answered.
    ///
    /// - Returns: When writes began to wait; nil without gateways.
    @discardableResult
    mutating func begin(
        until deadline: ContinuousClock.Instant, isDrained: Bool = true
    ) async throws -> ContinuousClock.Instant? {
        guard !ballot.gateways.isEmpty else { return nil }
        try Task.checkCancellation()
        let start = ContinuousClock.now
        var order = GatewayOrder(.hold, id: ballot.id)
        order.duration = max(.zero, deadline - start) + Self.margin
        work.gateways.noteStart(start, of: work.migration)
        try ballot.requireHeld(await votes(order, to: ballot.gateways), isDrained: isDrained)
        return start
    }

    /// Stops reads and streams too, until the decision is stored.
    func seal() async throws {
        guard !ballot.gateways.isEmpty else { return }
        try Task.checkCancellation()
        try work.gateways.seals.admit(ballot.gateways)
        try ballot.requireSealed(await votes(GatewayOrder(.seal, id: ballot.id), to: ballot.gateways))
    }

    private func votes(_ order: GatewayOrder, to gateways: [EtcdGateway]) async -> [GatewayBallot.Vote] {
        await work.gateways.instances.send(order, to: gateways).map {
            GatewayBallot.Vote(gateway: $0.gateway, instance: $0.instance, report: $0.report, silence: $0.silence)
        }
    }
}
