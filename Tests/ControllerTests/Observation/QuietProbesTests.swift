import ControllerRuntime
import Glibc
import Model
import Store
import Synchronization
import Telemetry
import TestSupport
import Testing

@testable import Controller

private final class WatchingClient: WatchReceiver {
    let logged = Mutex<Int64?>(nil)

    func receive(_ events: [RecordWatchEvent], after _: Int64, upTo _: Int64) {
        for case .modified(let record, _) in events {
            logged.withLock { $0 = record.document[path: "status", "backup", "log", "revision"]?.integer }
        }
    }

    func fellBehind(after _: Int64) { Issue.record("the watch fell behind") }

    func watchEnded() {}
}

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

    @Test("A segment and its copy need no pass and no write, and an idle cluster does not touch its storages")
    func changeLog() async throws {
        let directory = try TemporaryDirectory("storages")
        defer { withExtendedLifetime(directory) {} }
        try await withRealEtcd { etcd in
            var promised: Timestamp?
            try await ControllerParts.run(loops: ControllerLoops.Options(), in: directory) { parts in
                var (policy, log, copy) = (BackupPolicy(), ChangeLogPolicy(), BackupCopy())
                (log.interval, copy.name, copy.storage.path) = (.seconds(1), "far", directory.file("far"))
                (policy.interval, policy.log, policy.copies) = (.seconds(86_400), log, [copy])
                policy.storage.path = directory.file("first")
                _ = try await parts.importCluster("a", at: etcd.endpoints) {
                    $0.spec.backup = policy
                    $0.spec.inspections.health.interval = .seconds(1)
                    $0.spec.inspections.consistency.enabled = false
                    $0.spec.inspections.checkup.enabled = false
                }
                @Sendable func cluster() async throws -> EtcdCluster {
                    try await parts.store.get(EtcdCluster.self, named: "a", in: "default")
                }
                func work() async throws -> String {
                    "\(await passes(parts)) \(try await cluster().metadata.resourceVersion)"
                }
                var revision: Int64 = 1
                func write() async throws {
                    _ = try await etcd.etcdctl("put", "key", "value")
                    revision += 1
                    try await eventually("the map has the revision", timeout: .seconds(60)) {
                        try await cluster().restoreMap?.spans.last?.lastRevision == revision
                    }
                }
                func awaitCopy() async throws {
                    try await eventually("the copy has the revision", timeout: .seconds(60)) {
                        try await cluster().backupCopies.first?.revision == revision
                    }
                }
                try await awaitCopy()
                try await write()
                try await awaitCopy()
                // Each cluster has a pass from time to time, with or without a log.
                try await eventually("a segment is shown without work", timeout: .seconds(120)) { () -> Bool in
                    let before = try await work()
                    try await write()
                    return try await work() == before
                }
                try await eventually("it is copied without work", timeout: .seconds(240)) { () -> Bool in
                    try await write()
                    var before = try await work()
                    while case let present = try await work(), try await cluster().backupCopies[0].revision != revision
                    {
                        before = present
                        try await Task.sleep(for: .milliseconds(200))
                    }
                    return try await work() == before
                }

                let events = inotify_init1(O_NONBLOCK | O_CLOEXEC)
                defer { close(events) }
                let incarnation = try await cluster().status.incarnation
                for name in ["first", "far"] {
                    let path = directory.file("\(name)/default/a/\(incarnation)/log")
                    try #require(inotify_add_watch(events, path, UInt32(IN_OPEN | IN_CREATE | IN_DELETE)) >= 0)
                }
                try await eventually("idle time is shown without work", timeout: .seconds(120)) { () -> Bool in
                    let (before, end) = (try await work(), Timestamp.now + .seconds(2))
                    try await eventually("both storages restore a later time") { () -> Bool in
                        let status = try await cluster().status.backup
                        return [status?.recoverableTo, status?.copies[0].recoverableTo].allSatisfy { $0 ?? end > end }
                    }
                    var buffer = [UInt8](repeating: 0, count: 1 << 16)
                    let isUntouched = read(events, &buffer, 1 << 16) < 0
                    return try await work() == before && isUntouched
                }

                let client = WatchingClient()
                let watch = parts.store.watch(StoreQuery(EtcdCluster.kind, name: "a"), from: .present)
                var iterator = watch.makeAsyncIterator()
                while iterator.park(client) != .parked { _ = try await iterator.nextPresent() }
                // One write can be the regular one.
                for _ in 0..<2 {
                    try await write()
                    try await eventually("the watch gets the revision", timeout: .seconds(60)) {
                        client.logged.withLock { $0 } == revision
                    }
                }
                watch.unpark()
                let written = try await cluster().status.backup?.log?.time
                try await eventually("a later time is shown") {
                    try await cluster().status.backup?.log?.time != written
                }
                promised = try await cluster().status.backup?.log?.time
            }
            let shown = try #require(promised)
            let store = try await RecordStore.open(StoreOptions(directory: directory.file("store")))
            let log = try await store.get(EtcdCluster.self, named: "a", in: "default").status.backup?.log
            await store.close()
            #expect(log?.time.map { $0 >= shown } == true, "a stop writes the progress")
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
