import Model
import Testing

@testable import Plans

/// The decisions about gateways during changes; `HandoverSimulationTests` has their order under faults.
struct GatewayHandoverTests {
    private static func gateway(_ name: String, of cluster: String) -> EtcdGateway {
        var (gateway, route) = (EtcdGateway(), GatewayRoute())
        (gateway.metadata, route.cluster, route.epoch) = (ObjectMeta(name: name), cluster, 2)
        gateway.status.route = route
        return gateway
    }

    private static func migration(_ method: MigrationMethod, _ phase: MigrationPhase = .cutOver) -> EtcdMigration {
        var migration = EtcdMigration()
        (migration.spec.sourceRef.name, migration.spec.destinationRef.name) = ("old", "new")
        (migration.spec.method, migration.status.phase) = (method, phase)
        return migration
    }

    private static func vote(_ phase: GatewayPause.Phase, _ edit: (inout GatewayReport) -> Void = { _ in })
        -> [GatewayBallot.Vote]
    {
        var (report, hold) = (GatewayReport(), GatewayPause())
        (hold.id, hold.phase) = ("a", phase)
        (report.epoch, report.hold, report.startTime) = (2, hold, Timestamp(secondsSinceEpoch: 1))
        edit(&report)
        return [GatewayBallot.Vote(gateway: "front", instance: GatewayInstanceStatus(), report: report, silence: "")]
    }

    @Test("A cut-over needs the unbroken hold of every instance")
    func ballot() {
        let silent = [GatewayBallot.Vote(gateway: "front", instance: GatewayInstanceStatus(), report: nil, silence: "")]
        let rows: [(held: [GatewayBallot.Vote], sealed: [GatewayBallot.Vote], reason: String?)] = [
            (Self.vote(.complete), Self.vote(.sealed), nil),
            (Self.vote(.sealed), Self.vote(.sealed), nil),
            (silent, Self.vote(.sealed), "GatewaySilent"),
            (Self.vote(.complete), silent, "GatewaySilent"),
            (Self.vote(.beginning), Self.vote(.sealed), "GatewayBusy"),
            (Self.vote(.expired), Self.vote(.sealed), "GatewayHoldEnded"),
            (Self.vote(.complete) { $0.epoch = 1 }, Self.vote(.sealed), "GatewayNotReady"),
            (Self.vote(.complete), Self.vote(.expired), "GatewayHoldEnded"),
            (Self.vote(.complete), Self.vote(.sealed) { $0.hold?.id = "b" }, "GatewayHoldEnded"),
            (Self.vote(.complete), Self.vote(.sealed) { $0.refusal = "disk full" }, "GatewayHoldEnded"),
            (Self.vote(.complete), Self.vote(.sealed) { $0.startTime = nil }, "GatewayHoldEnded"),
        ]
        for (index, row) in rows.enumerated() {
            var (ballot, reason) = (GatewayBallot([Self.gateway("front", of: "old")], id: "a"), String?.none)
            do throws(MigrationFailure) {
                try ballot.requireHeld(row.held)
                try ballot.requireSealed(row.sealed)
            } catch {
                reason = error.reason
            }
            #expect(reason == row.reason, "row \(index)")
        }
    }

    @Test("Gateways move only with all keys, and those of a copy's destination stay at a rollback")
    func moving() {
        let all = [Self.gateway("a", of: "old"), Self.gateway("b", of: "new"), Self.gateway("own", of: "new")]
        func names(_ migration: EtcdMigration) -> [String] {
            GatewayHandover.moving(migration, among: all).map(\.metadata.name)
        }
        var (part, copied) = (Self.migration(.copy), Self.migration(.copy, .completed))
        (part.spec.selection, copied.status.gateways) = ([MigrationSelection()], MigrationGateways())
        copied.status.gateways?.names = ["b"]
        #expect(names(Self.migration(.exact)) == ["a"])
        #expect(names(part).isEmpty && names(Self.migration(.v2ToV3)).isEmpty)
        #expect(names(Self.migration(.exact, .completed)) == ["b", "own"])
        #expect(names(copied) == ["b"])
    }

    @Test("A copy behind a gateway needs padded revisions, and the freeze Gateway needs a gateway")
    func objections() {
        let gateways = [Self.gateway("front", of: "old")]
        var migration = Self.migration(.copy)
        #expect(GatewayHandover.objection(migration, []) == nil)
        #expect(GatewayHandover.objection(migration, gateways)?.reason == "RevisionsNotPadded")
        (migration.spec.padRevisions, migration.spec.cutover.freeze) = (true, .gateway)
        #expect(GatewayHandover.objection(migration, gateways) == nil)
        #expect(GatewayHandover.objection(migration, [])?.reason == "GatewayMissing")
    }

    @Test("A cut-over turns TLS on for the clients of a gateway only if its user has accepted that")
    func objectionToTLS() {
        func reason(gateway scheme: String, cluster other: String, accepted: String? = nil) -> String? {
            var (gateway, next, member) = (Self.gateway("front", of: "old"), EtcdCluster(), MemberStatus())
            gateway.status.endpoints = ["\(scheme)://10.0.0.1:2379"]
            gateway.metadata.annotations[EtcdGateway.acceptedAuthority] = accepted
            (member.name, member.endpoint) = ("m", "\(other)://10.0.0.2:2379")
            (next.metadata.name, next.spec.provider) = ("new", .imported)
            (next.spec.endpoints, next.status.members) = ([member.endpoint], [member])
            return GatewayHandover.objection(to: next, [gateway])?.reason
        }
        #expect(reason(gateway: "http", cluster: "https") == "GatewayWithoutTLS")
        #expect(reason(gateway: "http", cluster: "https", accepted: "old") == "GatewayWithoutTLS")
        #expect(reason(gateway: "http", cluster: "https", accepted: "new") == nil)
        #expect(reason(gateway: "http", cluster: "http") == nil && reason(gateway: "https", cluster: "https") == nil)
    }

    @Test("The pause includes the time until another controller has switched the gateways")
    func inheritedPause() {
        var migration = Self.migration(.exact, .completed)
        (migration.status.gateways, migration.status.frozenRevision) = (MigrationGateways(), 7)
        (migration.status.pause, migration.status.completionTime) = (.seconds(1), Timestamp(secondsSinceEpoch: 100))
        let table: [(measured: Duration?, late: [String], expected: Duration)] = [
            (.seconds(2), [], .seconds(2)), (nil, [], .seconds(8)), (nil, ["front-0"], .seconds(1)),
        ]
        for row in table {
            var step = Step<EtcdMigration, MigrationEffect>(migration)
            _ = GatewayHandover.take(
                .switched(pause: row.measured, late: row.late), &step, at: Timestamp(secondsSinceEpoch: 107))
            #expect(step.record.status.pause == row.expected)
        }
    }

    @Test("Every change that stops a member or may move the leader drains the gateways")
    func drains() {
        var needs: [ClusterAction.Kind: [String]] = [:]
        for type in ClusterAction.Kind.allCases {
            var action = ClusterAction()
            (action.type, action.member) = (type, "m")
            needs[type] = DrainNeed(action)?.members
        }
        #expect(
            needs == [.restart: ["m"], .stop: ["m"], .defragment: ["m"], .remove: ["m"], .moveLeader: [], .join: []])
    }
}
