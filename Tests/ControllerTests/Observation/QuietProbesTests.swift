import ControllerRuntime
import Model
import Store
import Telemetry
import TestSupport
import Testing

@testable import Controller

@Suite(.timeLimit(.minutes(10)))
struct QuietProbesTests {
    private func passes(_ parts: ControllerParts) async -> [Substring] {
        String(decoding: await parts.metrics.exposition(), as: UTF8.self).split(separator: "\n").filter {
            $0.hasPrefix("lodestone_reconcile_total{") && ($0.contains("EtcdInspection") || $0.contains("EtcdCluster"))
        }
    }

    @Test("Probes show new figures in both records without a pass, and follow a new spec and a failure")
    func quiet() async throws {
        try await withRealEtcd { etcd in
            try await ControllerParts.run(loops: ControllerLoops.Options()) { parts in
                _ = try await parts.importCluster("a", at: etcd.endpoints) {
                    $0.spec.inspections.health.interval = .seconds(1)
                    $0.spec.inspections.consistency.enabled = false
                    $0.spec.inspections.checkup.enabled = false
                }
                @Sendable func cluster() async throws -> EtcdCluster {
                    try await parts.store.get(EtcdCluster.self, named: "a", in: "default")
                }
                @Sendable func health() async throws -> EtcdInspectionStatus {
                    try await parts.store.get(EtcdInspection.self, named: "a-health", in: "default").status
                }
                try await eventually("the cluster runs") { try await cluster().status.phase == .running }
                var revision: Int64 = 1
                try await eventually("a write is shown without any pass", timeout: .seconds(120)) { () -> Bool in
                    let before = await passes(parts)
                    let runs = try await health().history.first?.runs ?? 0
                    _ = try await etcd.etcdctl("put", "key", "value")
                    revision += 1
                    try await eventually("both records show the revision") { () -> Bool in
                        let (status, seen) = (try await cluster().status, try await health())
                        return status.revision == revision && status.history?.highestRevision == revision
                            && seen.evidence.first?.figures["revision"] == "\(revision)"
                            && seen.history.first?.runs != runs
                    }
                    return await passes(parts) == before && !before.isEmpty
                }
                let silent = try SilentListener()
                func use(_ endpoints: [String]) async throws {
                    var edited = try await cluster()
                    edited.spec.endpoints = endpoints
                    edited.metadata.resourceVersion = ""
                    try await parts.store.update(edited)
                }
                try await use([silent.url])
                try await eventually("the endpoint is judged") { try await health().verdict != .healthy }
                try await use(etcd.endpoints)
                try await eventually("it is healthy again") { try await health().verdict == .healthy }
                try await etcd.kill(0)
                try await eventually("the failure is reported") { try await cluster().status.phase == .unknown }
            }
        }
    }

    @Test("One finding names the work that has waited for 20 seconds", arguments: [19, 20])
    func overload(age: Int) {
        let lines = [
            Backlog.Line("clusters", count: 3, age: .seconds(1)),
            Backlog.Line("checkups", count: 70, age: .seconds(age)),
        ]
        let found = Overload.findings(lines, at: .now)
        #expect(found.map(\.code) == (age < 20 ? [] : [.controllerBehind]))
        #expect(found.allSatisfy { $0.message.contains("(waiting checkups: 70)") })
    }
}
