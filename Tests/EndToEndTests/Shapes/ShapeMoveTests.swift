import Etcd
import Model
import TestSupport
import Testing
import Transport

/// Each shape of data through each method of migration, and through the comparison of members.
@Suite(.serialized, .timeLimit(.minutes(Soak.isLong ? 60 : 15)))
struct ShapeMoveTests {
    private static let move = ["migrate", "source", "destination", "--name", "move"]

    @Test("A standby follows, takes over, and returns all writes in a rollback", arguments: try ShapeCase.chosen())
    func exact(_ shapeCase: ShapeCase) async throws {
        try await ShapeRig.run(shapeCase) { rig in
            let source = try await rig.create("source")
            try await rig.write(to: source) { $0.filling(0) }
            try await rig.succeed(Self.move + ["--standby"])
            let moved = try await rig.write(to: source, catchUp: applied(rig)) { $0.filling(1) + $0.removal(1) }
            let migration = try #require(try await rig.fixture.record(EtcdMigration.self, "move"))
            #expect(migration.status.reseedReason == "")
            try await rig.succeed(["migrate", "failover", "move", "--yes"])
            let destination = try await rig.client(of: "destination")
            try await rig.expect(destination, toHave: moved, in: .revisions, "the failover")

            let returned = try await rig.write(to: destination, catchUp: recorded(rig)) {
                $0.filling(2) + $0.removal(2)
            }
            try await rig.succeed(["migrate", "rollback", "move"])
            try await rig.expect(try await rig.client(of: "source"), toHave: returned, in: .revisions, "the rollback")
        }
    }

    @Test("Copy reads and follows the keys, values and leases", arguments: try ShapeCase.chosen())
    func copy(_ shapeCase: ShapeCase) async throws {
        try await ShapeRig.run(shapeCase) { rig in
            let source = try await rig.create("source")
            let destination = try await rig.create("destination")
            try await rig.write(to: source) { $0.filling(0) }
            try await rig.succeed(Self.move + ["--method", "Copy"])
            let moved = try await rig.write(to: source, catchUp: applied(rig)) { $0.filling(1) + $0.removal(1) }
            try await rig.succeed(["migrate", "approve", "move"])
            try await rig.expect(destination, toHave: moved, in: .leases, "Copy", allowsEndedLeases: true)
        }
    }

    @Test("Snapshot makes three members, which the comparisons find equal", arguments: try ShapeCase.chosen())
    func snapshot(_ shapeCase: ShapeCase) async throws {
        try await ShapeRig.run(shapeCase) { rig in
            let moved = try await rig.write(to: try await rig.create("source")) { $0.filling(0) + $0.removal(0) }
            try await rig.succeed(Self.move + ["--method", "Snapshot", "--size", "3", "--automatic"])
            try await rig.expect(try await rig.client(of: "destination"), toHave: moved, in: .revisions, "Snapshot")

            // A member that is slow for a moment is not compared.
            try await eventually("the values of all members are equal", timeout: shapeCase.timeout) {
                try await rig.succeed(["inspect", "destination", "consistency", "--timeout", "10m"])
                let status = try await rig.fixture.record(EtcdInspection.self, "destination-consistency")?.status
                try #require(status?.findings.contains { $0.severity == .critical } != true, "\(status?.message ?? "")")
                return status?.verdict == .consistent
                    && status?.evidence.count { $0.figures["hash"] != nil } == 3
            }
        }
    }

    /// Only etcd 3.4 has this method, and its store takes one key in each request.
    @Test("V2ToV3 reads and follows the keys, values and times to live", arguments: try ShapeCase.chosen())
    func legacy(_ chosen: ShapeCase) async throws {
        let shapes = chosen.shapes.map { DataShape($0.kind, size: max(2, $0.size / 10)) }
        try await ShapeRig.run(ShapeCase(shapes: shapes, version: .v3_4)) { rig in
            let source = try await rig.create("source", flags: [#"enable-v2: "true""#])
            let store = try EtcdV2Store(engine: rig.engine, url: source.endpoint.url)
            let destination = try await rig.create("destination")
            for steps in shapes.flatMap({ $0.filling(0) }) { try await store.write(steps) }
            try await rig.succeed(Self.move + ["--method", "V2ToV3"])
            for steps in shapes.flatMap({ $0.filling(1) + $0.removal(1) }) { try await store.write(steps) }
            try await rig.succeed(["migrate", "approve", "move"])

            let copy = try await ClusterContent(of: destination)
            let wanted = try await store.entries()
            #expect(ClusterContent.difference(of: copy.entries, from: wanted, in: .values) == nil)
            #expect(zip(copy.entries, wanted).count { ($0.lease == 0) != ($1.lease == 0) } == 0)
            try await destination.put("probe", "written")
        }
    }

    /// Waits until the destination has a revision of the source.
    private func applied(_ rig: ShapeRig) -> ShapeRig.CatchUp {
        { revision in
            try await rig.fixture.wait(
                for: EtcdMigration.self, "move", until: "has applied revision \(revision)",
                timeout: rig.shapeCase.timeout
            ) { $0.status.applied ?? 0 >= revision }
        }
    }

    /// Waits until the way back has a revision of the destination.
    private func recorded(_ rig: ShapeRig) -> ShapeRig.CatchUp {
        { revision in
            try await rig.fixture.wait(
                for: EtcdMigration.self, "move", until: "has recorded revision \(revision)",
                timeout: rig.shapeCase.timeout
            ) { $0.status.wayBack?.recorded ?? 0 >= revision }
        }
    }
}
