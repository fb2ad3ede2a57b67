import Etcd
import Model
import TestSupport
import Testing
import Transport

/// Advice and the autopilot on a real cluster that fills.
@Suite(.timeLimit(.minutes(15)))
struct AutopilotTests {
    private static func manifest(quota: String, mode: String) -> String {
        ControllerFixture.manifest(
            "orders", size: Soak.isLong ? 3 : 1,
            more: """
                  storage: {quota: \(quota)}
                  autopilot: {mode: \(mode), maxQuota: 256Mi}
                  inspections: {health: {interval: 1s}}
                """)
    }

    @Test("The printed patch raises the quota; under Apply the cluster grows by itself, and never rejects a write")
    func filling() async throws {
        try await ControllerFixture.run { fixture, controller in
            #expect(try await fixture.apply(Self.manifest(quota: "8Mi", mode: "Advise")).status == 0)
            let cluster = try await fixture.waitForCluster("orders")
            let young = try await fixture.succeed("advise", "orders")
            #expect(
                young.contains(#/6( settings)? cannot be judged yet/#) && young.contains("of the 96 hours"), "\(young)")
            let engine = HTTPEngine(name: "filling")
            defer { engine.shutdown() }
            let url = try Endpoint(url: cluster.status.members[0].endpoint)
            let client = EtcdClient(engine: engine, endpoint: url)

            try await Self.fill(client, to: 6_900_000)
            try await fixture.wait(for: EtcdCluster.self, "orders", until: "has advice", timeout: .seconds(180)) {
                $0.status.autopilot?.advice.first?.reason == "QuotaNearlyUsed"
            }
            let lines = try await fixture.succeed("advise", "orders").split(separator: "\n")
            let line = try #require(lines.first { $0.contains("lodestone patch") }, "\(lines)").drop { $0 == " " }
            let command = try #require(ShellCommand(line: String(line)))
            try await fixture.succeed(all: Array(command.arguments.dropFirst()))
            let raised = try #require(try await fixture.record(EtcdCluster.self, "orders")?.spec.storage.quota)
            #expect(raised > .mebibytes(8))

            // The rest of the test needs a known quota.
            let manifest = Self.manifest(quota: "12Mi", mode: "Apply")
            #expect(try await fixture.apply(manifest).status == 0)
            try await Self.settle(fixture) { $0 >= .mebibytes(12) }
            let generation = try await fixture.record(EtcdCluster.self, "orders")?.metadata.generation
            if Soak.isLong {
                try await Self.fill(client, to: 60 << 20, pause: .milliseconds(500))
            } else {
                // On a busy machine, the controller may be slower than any writer.
                try await Self.fill(client, to: 10_300_000)
                try await Self.settle(fixture) { $0 > .mebibytes(12) }
                try await Self.fill(client, to: 13 << 20)
            }

            try await fixture.killAndStart(&controller)
            #expect(try await fixture.apply(manifest).output.contains("unchanged"))
            let grown = try await Self.settle(fixture) { $0 > .mebibytes(12) }
            #expect(grown.spec.storage.quota == .mebibytes(12) && grown.metadata.generation == generation)
            #expect(grown.status.alarms == [] && grown.status.autopilot?.decisions.last?.from == "12Mi")
            #expect(try await fixture.succeed("describe", "ec", "orders").contains("instead of the spec: quota"))
            // A size that only grows is stored once a minute.
            try await fixture.wait(for: EtcdCluster.self, "orders", until: "shows its size", timeout: .seconds(240)) {
                $0.status.members.contains { $0.dbSize ?? ByteCount(0) > .mebibytes(12) }
            }
            let removal = try await fixture.lodestone("patch", "ec/orders", "-p", #"{"spec":{"autopilot":null}}"#)
            #expect(removal.status == 1 && removal.errors.contains("the autopilot has raised it"), "\(removal)")
        }
    }

    /// Waits until all members serve with the quota that they should have.
    @discardableResult
    private static func settle(
        _ fixture: ControllerFixture, _ isRight: @escaping @Sendable (ByteCount) -> Bool
    ) async throws -> EtcdCluster {
        try await fixture.wait(for: EtcdCluster.self, "orders", until: "has its quota", timeout: .seconds(240)) {
            cluster in
            let quota = cluster.appliedSpec.storage.quota
            return quota.map(isRight) == true && cluster.status.phase == .running
                && cluster.status.members.allSatisfy { $0.settings?.quota == quota && $0.formerSettings == nil }
        }
    }

    /// Writes new keys until the database has a size; a full database fails the test, and a restart does not.
    ///
    /// The keys ascend, and several values fit on a page. Otherwise up to a fifth of the file is free pages that etcd
    /// cannot use again, and the file reaches the quota before the data.
    private static func fill(_ client: EtcdClient, to size: Int64, pause: Duration = .zero) async throws {
        let value = String(repeating: "x", count: 800)
        var used: Int64 = 0
        while used < size {
            do throws(EtcdError) {
                let status = try await client.status()
                used = status.databaseSizeInUse
                guard used < size else { break }
                let prefix = "key-\(1_000_000 + status.header.revision)"
                let puts = (10..<60).map { Transaction.Operation.put(PutRequest("\(prefix)-\($0)", value)) }
                _ = try await client.commit(Transaction(then: puts))
            } catch {
                try #require(error.code != .noSpace, "the database is full at \(used) bytes")
                try await Task.sleep(for: .milliseconds(100))
            }
            // etcd counts a write when it commits its batch, which it does every 100 ms.
            try await Task.sleep(for: max(pause, size - used < 1_500_000 ? .milliseconds(120) : .milliseconds(10)))
        }
    }
}
