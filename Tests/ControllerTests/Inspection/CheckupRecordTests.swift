import ControllerRuntime
import Etcd
import Inspectors
import Model
import Store
import TestSupport
import Testing
import Transport

@testable import Admission
@testable import Controller
@testable import Plans

/// The record of a checkup: its results, its settings, and its rounds.
@Suite(.timeLimit(.minutes(10)))
struct CheckupRecordTests {
    @Test("A checkup of a real cluster has a result for each check, and reports what a user asked for at once")
    func results() async throws {
        try await withRealEtcd { etcd in
            try await ControllerParts.run { parts in
                let cluster = try await parts.importCluster("a", at: etcd.endpoints)
                var inspection = try await parts.inspect(cluster, .checkup) {
                    var skew = CheckSettings()
                    skew.enabled = false
                    $0.spec.checks = ["skew": skew]
                }
                let reconciler = parts.services.inspectionReconciler
                try await eventually("the first round ends") {
                    _ = try await reconciler.reconcile(&inspection)
                    return inspection.status.lastRunTime != nil
                }
                #expect(inspection.status.verdict == .degraded, "\(inspection.status)")
                // etcd 3.4 gets no fixes any more.
                #expect(inspection.status.findings.map(\.code) == ["VersionUnsupported", "VersionDefective"])
                let names = inspection.status.checks.map(\.name)
                #expect(names.contains("latency") && names.contains("quota") && !names.contains("skew"))
                #expect(inspection.status.checks.first { $0.name == "latency" }?.verdict == .healthy)
                let next = try #require(inspection.status.nextRunTime)
                #expect(next - .now > .seconds(200))

                inspection.metadata.annotations[EtcdInspection.requestKey] = "now"
                let before = inspection.status.lastRunTime
                try await eventually("the requested round ends") {
                    _ = try await reconciler.reconcile(&inspection)
                    return inspection.metadata.annotations[EtcdInspection.requestKey] == nil
                }
                let (first, second) = (try #require(before), try #require(inspection.status.lastRunTime))
                #expect(second >= first)
            }
        }
    }

    @Test("A request for one check reads the data that it needs first")
    func requestedReading() async throws {
        try await withRealEtcd { etcd in
            try await ControllerParts.run(loops: ControllerLoops.Options()) { parts in
                _ = try await parts.importCluster("a", at: etcd.endpoints)
                let client = EtcdClient(engine: parts.services.engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                try await eventually("the record knows its cluster") {
                    try await !parts.store.get(EtcdCluster.self, named: "a", in: "default").status.clusterID.isEmpty
                }
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask {
                        while !Task.isCancelled {
                            _ = try await client.put("/registry/leases/default/a", "x")
                            try await Task.sleep(for: .milliseconds(50))
                        }
                    }
                    _ = try await parts.check("a", "requests")
                    group.cancelAll()
                    while let result = await group.nextResult() { _ = result }
                }
                let status = try await parts.store.get(EtcdInspection.self, named: "a-checkup", in: "default").status
                let writes = try #require(status.writes)
                #expect(writes.writes > 0 && writes.prefixes.map(\.prefix) == ["/registry/leases/"])
                let message = status.checks.first { $0.name == "requests" }?.message
                #expect(message?.hasSuffix(#" a second in "/registry/leases/""#) == true, "\(message ?? "none")")
                #expect(status.keyspace == nil)
                _ = try await parts.check("a", "keyspace")
                let later = try await parts.store.get(EtcdInspection.self, named: "a-checkup", in: "default").status
                #expect(later.keyspace?.keys == 1)
            }
        }
    }

    @Test("Old figures count until their reading fails twice or at a user's request, or is switched off")
    func oldFigures() async throws {
        try await ControllerParts.run { parts in
            let board = parts.services.observations
            _ = board.begin("default/a")
            var inspection = EtcdInspection()
            inspection.spec.type = .checkup
            func evidence(age: Int64) -> Evidence<Int> {
                inspection.status.writes = WriteReport()
                inspection.status.writes?.time = .now - .seconds(age)
                return ReadingPlan.evidence(
                    1, .writes, for: inspection, failure: board.readingFailures(at: "default/a")[.writes], at: .now)
            }
            #expect(evidence(age: 9000) == .answered(1))
            let request = Timestamp.now
            board.noteReading(EvidenceFailure(.other, "no right"), of: .writes, at: "default/a")
            #expect(evidence(age: 3700) == .answered(1))
            #expect(evidence(age: 9000).failure?.message == "no right")
            inspection.metadata.annotations[EtcdInspection.requestKey] = request.text(fractionDigits: 9)
            #expect(evidence(age: 3700).failure?.message == "no right")
            inspection.spec.checks["requests"] = CheckSettings()
            inspection.spec.checks["requests"]?.limits = ["watchMinutes": 0]
            #expect(evidence(age: 60) == .notAsked)
        }
    }

    @Test("A backup with far fewer keys than the one before is found, and one with a few less is not")
    func shrunkenBackup() async throws {
        try await withRealEtcd { etcd in
            try await ControllerParts.run(loops: ControllerLoops.Options()) { parts in
                _ = try await parts.importCluster("a", at: etcd.endpoints)
                let client = EtcdClient(engine: parts.services.engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                try await EtcdEndpoints(client).bulkWrite { writer in
                    for number in 0..<1500 { try await writer.put(Array("key/\(1000 + number)".utf8), []) }
                }
                for (name, doomed, codes) in [("one", "key/20", []), ("two", "key/1", ["BackupShrank"])] {
                    if name == "one" { try await parts.backUp("a", as: "zero") }
                    _ = try await client.delete(.prefix(doomed))
                    try await parts.backUp("a", as: name)
                    let found = try await parts.check("a").filter { $0.check != "version" }
                    #expect(found.map(\.code.rawValue) == codes, "\(found)")
                }
            }
        }
    }

    @Test("A checkup of a dead cluster is unknown and keeps its findings")
    func dead() async throws {
        try await ControllerParts.run { parts in
            let cluster = try await parts.importCluster("a", at: ["http://127.0.0.1:\(try FreePort.next())"])
            var inspection = try await parts.inspect(cluster, .checkup)
            inspection.status.findings = [Finding("LoadUneven", .info, members: ["m1"], "m1 is busy", remedy: "x")]
            let reconciler = parts.services.inspectionReconciler
            try await eventually("the round ends") {
                _ = try await reconciler.reconcile(&inspection)
                return inspection.status.lastRunTime != nil
            }
            #expect(inspection.status.verdict == .unknown)
            #expect(inspection.status.findings.map(\.code.rawValue) == ["LoadUneven"])
        }
    }

    @Test("The cluster's settings of checks reach its checkup, and wrong names are rejected")
    func settings() async throws {
        try await ControllerParts.run { parts in
            var cluster = try await parts.importCluster("a", at: ["http://127.0.0.1:\(try FreePort.next())"])
            cluster.spec.inspections.checkup.checks["latency"] = CheckSettings()
            cluster.spec.inspections.checkup.checks["latency"]?.limits = ["fsyncMilliseconds": 64]
            _ = try await parts.services.clusterReconciler.reconcile(&cluster)
            let inspection = try await parts.store.get(EtcdInspection.self, named: "a-checkup", in: "default")
            #expect(inspection.spec.checks == cluster.spec.inspections.checkup.checks)
            #expect(inspection.spec.interval == .seconds(300))
            #expect(RecordRules.problems(ofCluster: cluster, replacing: nil).isEmpty)
            cluster.spec.inspections.checkup.checks["latencies"] = CheckSettings()
            let problems = RecordRules.problems(ofCluster: cluster, replacing: nil)
            #expect(problems.map(\.path.description) == ["spec.inspections.checkup.checks.latencies"])
        }
    }
}

extension ControllerParts {
    /// Backs up a cluster, and waits until the backup is complete.
    fileprivate func backUp(_ cluster: String, as name: String) async throws {
        var backup = EtcdBackup()
        backup.metadata = ObjectMeta(name: name)
        backup.spec.clusterRef = LocalReference(name: cluster)
        try await store.create(backup)
        try await eventually("the backup succeeds", timeout: .seconds(30)) {
            try await store.get(EtcdBackup.self, named: name, in: "default").status.phase == .succeeded
        }
    }

    /// Requests a checkup of a cluster, or one of its checks; returns the findings.
    fileprivate func check(_ cluster: String, _ check: String = "now") async throws -> [Finding] {
        let name = "\(cluster)-checkup"
        try await eventually("the checkup is requested", timeout: .seconds(30)) {
            var inspection = try await store.get(EtcdInspection.self, named: name, in: "default")
            inspection.metadata.annotations[EtcdInspection.requestKey] = check
            do {
                try await store.update(inspection)
                return true
            } catch {
                return false  // The controller has changed the record meanwhile.
            }
        }
        return try await eventually("the checkup ends", timeout: .seconds(30)) {
            let inspection = try await store.get(EtcdInspection.self, named: name, in: "default")
            return inspection.metadata.annotations[EtcdInspection.requestKey] == nil ? inspection.status.findings : nil
        }
    }
}
