import ControllerRuntime
import Model
import Store
import Telemetry
import TestSupport
import Testing

@testable import Controller

@Suite("Recording of incidents", .timeLimit(.minutes(10)))
struct IncidentRecorderTests {
    private static func show(_ phase: ClusterPhase, in parts: ControllerParts) async throws {
        var cluster = try await parts.store.get(EtcdCluster.self, named: "orders", in: "default")
        (cluster.status.phase, cluster.status.observedTime) = (phase, Timestamp.now.wholeSeconds)
        try await parts.store.updateStatus(cluster)
    }

    private static func outages(in parts: ControllerParts) async throws -> [Incident] {
        let period = TimeSpan(.now - .seconds(3600), .now + .seconds(3600))
        return try await parts.store.journal(during: period, of: JournalSubject(namespace: "default", name: "orders"))
            .incidents.filter { $0.impact == .noQuorum }
    }

    /// Runs a recorder until a condition holds.
    private static func record(in parts: ControllerParts, until condition: () async throws -> Bool) async throws {
        let recorder = IncidentRecorder(
            store: parts.store, problems: parts.services.makeProblemBoard(), events: parts.services.events,
            logger: .silent)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await recorder.run() }
            try await eventually("the journal has the incident", timeout: .seconds(60), condition)
            group.cancelAll()
        }
    }

    @Test("An outage of a cluster without inspections is one incident, also across a restart")
    func restart() async throws {
        try await ControllerParts.run { parts in
            _ = try await parts.importCluster("orders", at: ["http://127.0.0.1:1"])
            try await Self.show(.quorumLost, in: parts)
            try await Self.record(in: parts) { try await !Self.outages(in: parts).isEmpty }
            let open = try await Self.outages(in: parts)
            #expect(open.map(\.end) == [nil])
            #expect(try await parts.store.lastWatched() != nil)

            try await Self.show(.running, in: parts)
            try await Self.record(in: parts) { try await Self.outages(in: parts).allSatisfy { $0.end != nil } }
            let ended = try await Self.outages(in: parts)
            #expect(ended.map(\.start) == open.map(\.start))
        }
    }
}
