package import Model

/// Judges what the instances of gateways answer during one attempt to cut over.
///
/// The attempt is a two-phase commit. Every instance holds writes, the data is verified, and every instance seals its
/// hold: it then passes nothing to clients. Only now may the migration store its decision. So no instance serves the old
/// cluster while another one serves the new one, whichever of them hears of the decision first.
package struct GatewayBallot: Sendable {
    /// The answer of one instance.
    package struct Vote: Sendable {
        let gateway: String
        let instance: GatewayInstanceStatus
        let report: GatewayReport?
        let silence: String

        /// Creates a vote; `silence` says why there is no report.
        package init(gateway: String, instance: GatewayInstanceStatus, report: GatewayReport?, silence: String) {
            (self.gateway, self.instance, self.report, self.silence) = (gateway, instance, report, silence)
        }
    }

    /// The gateways, as they were stored after the attempt was.
    let gateways: [EtcdGateway]
    /// The name of the hold.
    let id: String
    /// When the processes started that confirmed the hold; a restart forgets a hold.
    private var starts: [String: Timestamp?] = [:]

    init(_ gateways: [EtcdGateway], id: String) { (self.gateways, self.id) = (gateways, id) }

    /// Requires that every instance answers and reaches the next cluster.
    func requirePrepared(_ votes: [Vote]) throws(MigrationFailure) {
        for vote in votes { _ = try report(of: vote, refusal: "GatewayNotReady") }
    }

    /// Requires that every instance holds writes; with `isDrained`, also that none of its writes is under way.
    mutating func requireHeld(_ votes: [Vote], isDrained: Bool = true) throws(MigrationFailure) {
        for vote in votes {
            let report = try report(of: vote, refusal: "GatewayHoldEnded")
            switch phase(in: report) {
            case .beginning where isDrained:
                throw MigrationFailure(
                    "GatewayBusy", "gateway instance \(vote.instance.name) still waits for answers to writes", .again)
            case .beginning, .complete, .sealed: starts[vote.instance.name] = .some(report.startTime)
            case .released, .expired, nil: throw Self.broken(vote)
            }
        }
    }

    /// Requires that every instance has sealed the hold that it confirmed.
    func requireSealed(_ votes: [Vote]) throws(MigrationFailure) {
        for vote in votes {
            let report = try report(of: vote, refusal: "GatewayHoldEnded")
            guard phase(in: report) == .sealed, starts[vote.instance.name] == .some(report.startTime) else {
                throw Self.broken(vote)
            }
        }
    }

    private func phase(in report: GatewayReport) -> GatewayPause.Phase? {
        report.hold?.id == id ? report.hold?.phase : nil
    }

    private static func broken(_ vote: Vote) -> MigrationFailure {
        MigrationFailure(
            "GatewayHoldEnded",
            "gateway instance \(vote.instance.name) stopped holding writes, because it restarted or the hold expired",
            .again)
    }

    private func report(of vote: Vote, refusal reason: String) throws(MigrationFailure) -> GatewayReport {
        let (name, gateway) = (vote.instance.name, gateways.first { $0.metadata.name == vote.gateway })
        guard let report = vote.report else {
            let describe = gateway.map { "; run \($0.metadata.command("describe eg \(vote.gateway)"))" } ?? ""
            throw MigrationFailure(
                "GatewaySilent",
                "gateway instance \(name) on machine \(vote.instance.host) does not answer, and may still serve the old "
                    + "cluster (\(vote.silence.inert))\(describe)", .again)
        }
        guard report.refusal.isEmpty else {
            throw MigrationFailure(reason, "gateway instance \(name) refuses: \(report.refusal.inert)", .again)
        }
        guard report.epoch == gateway?.route?.epoch else {
            throw MigrationFailure(
                "GatewayNotReady", "gateway instance \(name) has not finished its last switch of clusters", .again)
        }
        return report
    }
}
