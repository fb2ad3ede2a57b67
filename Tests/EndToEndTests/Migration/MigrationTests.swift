import Model
import TestSupport
import Testing

/// A cluster moved to another one while clients write to it, as a person does it.
@Suite(.serialized, .timeLimit(.minutes(15)))
struct MigrationTests {
    @Test("A migration copies every acknowledged write, with the same revision and hash, and so does its rollback")
    func exact() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            let source = try await fixture.waitForCluster("orders")
            let endpoint = source.status.members[0].endpoint
            let writer = try await SteadyWriter.start(at: endpoint)
            try await writer.reach(200)
            let waiting = try await fixture.succeed("migrate", "orders", "orders2", "--size", "1")
            #expect(waiting.contains("Ready"), "\(waiting)")
            // No client sees the endpoints of the destination before it serves.
            try await writer.reach(writer.acknowledged + 200)
            let output = try await fixture.succeed("migrate", "approve", "orders-to-orders2")
            #expect(output.contains("Completed") && output.contains("Equal"), "\(output)")
            let acknowledged = await writer.end()
            let copy = try await fixture.waitForCluster("orders2")
            let migration = try #require(try await fixture.record(EtcdMigration.self, "orders-to-orders2"))
            let revision = try #require(migration.status.frozenRevision)
            let member = copy.status.members[0].endpoint
            let keys = try await Etcdctl.run(member, ["get", "", "--prefix", "--keys-only"]).split(separator: "\n")
            #expect(acknowledged.subtracting(keys.map(String.init)).isEmpty, "acknowledged and not there")
            try await fixture.awaitStop(of: "orders")
            #expect(try await put(member, "late").status == 0)
            #expect(try #require(migration.status.pause) > .zero)

            let end = try #require(migration.status.rollbackUntil)
            #expect(end == migration.status.completionTime.map { $0 + .seconds(86_400) })
            try await setWindow("1s", fixture)
            let late = try await eventually("the window is over", timeout: .seconds(20)) {
                let late = try await fixture.lodestone("migrate", "rollback", "orders-to-orders2", "--yes", "--dry-run")
                return late.status == 0 ? nil : late
            }
            #expect(late.errors.contains("increase spec.rollbackWindow"), "\(late.errors)")
            try await eventually("the status says until when it was") {
                let until = try await fixture.record(EtcdMigration.self, "orders-to-orders2")?.status.rollbackUntil
                return until.map { $0 < end } ?? false
            }
            try await fixture.wait(for: EtcdMigration.self, "orders-to-orders2", until: "has ended its way back") {
                $0.status.wayBack?.state == .ended
            }
            // The history of the destination still has the write.
            try await setWindow("48h", fixture)
            let returned = try await fixture.succeed("migrate", "rollback", "orders-to-orders2")
            #expect(returned.contains("with all writes"), "\(returned)")
            let back = try #require(try await fixture.record(EtcdMigration.self, "orders-to-orders2"))
            #expect(back.status.rollbackUntil == nil)
            #expect(back.status.conditions[.ready]?.status == .true && back.status.lagRevisions == nil)
            #expect(try await Etcdctl.run(endpoint, ["get", "late"]).contains("late"))
            #expect(try await put(endpoint, "back").status == 0)
            #expect(try await !fixture.succeed("get", "em").contains("-back"))
            try await fixture.awaitStop(of: "orders2")
            try await fixture.release("orders2", from: "orders-to-orders2")
            #expect(try await Etcdctl.hash(member, at: revision + 1) == Etcdctl.hash(endpoint, at: revision + 1))
        }
    }

    @Test("Cancelling a migration stops the destination and does not change the source")
    func cancelled() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            let source = try await fixture.waitForCluster("orders")
            try await fixture.succeed("migrate", "orders", "orders2")
            let output = try await fixture.succeed("migrate", "cancel", "orders-to-orders2")
            #expect(output.contains("Cancelled"), "\(output)")
            #expect(try await put(source.status.members[0].endpoint, "on").status == 0)
            try await eventually("the destination is given up") {
                try await fixture.record(EtcdCluster.self, "orders2")?.status.restore?.phase == .failed
            }
        }
    }

    private func setWindow(_ text: String, _ fixture: ControllerFixture) async throws {
        let path = fixture.file("window.yaml")
        try writeTextFile(
            path,
            """
            apiVersion: lodestone.dev/v1alpha1
            kind: EtcdMigration
            metadata: {name: orders-to-orders2}
            spec:
              sourceRef: {name: orders}
              destinationRef: {name: orders2}
              destination: {size: 1, without: [tls, backup]}
              cutover: {approved: true}
              rollbackWindow: \(text)
            """)
        try await fixture.succeed("apply", "-f", path)
    }

    private func put(_ endpoint: String, _ key: String) async throws -> ChildProcess.Output {
        try await Etcdctl.attempt(endpoint, ["put", key, "x"])
    }
}
