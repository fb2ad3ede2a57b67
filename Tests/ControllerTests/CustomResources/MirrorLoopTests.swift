import ControllerRuntime
import Model
import Store
import Telemetry
import TestSupport
import Testing

@testable import Controller

@Suite(.timeLimit(.minutes(5)))
struct MirrorLoopTests {
    /// Runs the loop over a migration whose resource is gone, until the metrics show a pass with this outcome.
    private func findings(
        after outcome: String, isDeleted: Bool, limit: Duration, writer: @escaping MirroredWriter
    ) async throws -> [FindingCode] {
        let board = MirrorBoard()
        try await ControllerParts.run { parts in
            var origin = RecordOrigin()
            origin.uid = "resource"
            origin.isDetached = isDeleted
            origin.isDeleted = isDeleted
            var migration = EtcdMigration()
            migration.metadata = ObjectMeta(name: "move")
            migration.metadata.annotations[RecordOrigin.key] = origin.encoded.json
            migration.spec.sourceRef.name = "orders"
            migration.spec.destinationRef.name = "next"
            try await parts.store.create(migration)
            let loop = MirrorLoop(
                store: parts.store, pools: parts.services.pools, board: board, writer: writer, ownNamespace: nil,
                limit: limit, logger: .silent, metrics: parts.metrics)
            async let _ = loop.run()
            try await eventually("a pass ends as \(outcome)") {
                String(decoding: await parts.metrics.exposition(), as: UTF8.self)
                    .contains("lodestone_reconcile_total{kind=\"CustomResource\",outcome=\"\(outcome)\"}")
            }
        }
        return board.findings.map(\.code)
    }

    @Test("A pass is counted, and its finding is reported")
    func counted() async throws {
        let codes = try await findings(after: "settled", isDeleted: false, limit: .seconds(300)) { _ in .hidden }
        #expect(codes == [.detached])
    }

    @Test("A write that comes too late is no failure")
    func outdated() async throws {
        #expect(try await findings(after: "again", isDeleted: true, limit: .seconds(300)) { _ in .outdated }.isEmpty)
    }

    @Test("A pass that hangs fails at its limit, and its result does not count")
    func limited() async throws {
        let codes = try await findings(after: "failed", isDeleted: true, limit: .milliseconds(300)) { _ in
            try? await Task.sleep(for: .seconds(3600))
            return .refused("cancelled")
        }
        #expect(!codes.contains(.detached))
    }
}
