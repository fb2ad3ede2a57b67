import Archive
import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import Hosts

@Suite("A raise of the revision that waits for the members' data", .timeLimit(.minutes(10)))
struct DeferredRaiseTests {
    @Test(
        "Members get the figures of a rewritten snapshot, also after a restart of their host",
        arguments: [(false, false), (true, false), (true, true)])
    func figures(hasHistory: Bool, isRestarted: Bool) async throws {
        let root = try TemporaryDirectory("raise")
        let engine = HTTPEngine(name: "host")
        defer { engine.shutdown() }
        let host = try LocalHost(
            LocalHost.Options(root: root.file("members"), ports: try FreePort.range(of: 4)), engine: engine)
        let version = try await host.installedVersion(for: "3.4")
        let revision = try await withRealEtcd { etcd in
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            for key in ["a", "b", "c"] { try await client.put(key, "first") }
            if hasHistory {
                // The history must be a negligible part of the file.
                let puts = (0..<100).map { Transaction.Operation.put(PutRequest(Array("more-\($0)".utf8), [1])) }
                try await client.commit(Transaction(then: puts))
                let lease = try await client.leaseGrant(timeToLive: .seconds(600), id: 7)
                try await client.put("a", "second", lease: .id(lease.id))
                _ = try await client.compact(at: 4)
                _ = try await client.deleteRange(DeleteRangeRequest(.key("b")))
            }
            for uid in ["rewritten", "deferred"] {
                _ = try await host.stage(.member(client.endpoint, nil, etcdVersion: version, subject: uid), for: uid) {
                    _, _ in
                }
            }
            return try await client.latestRevision()
        }
        let changes = SnapshotChanges(
            of: ClusterIncarnation(namespace: "default", name: "orders", incarnation: "i"), in: .directory(root.path),
            keys: nil, through: revision, etcdVersion: version, revisionBump: 1000)
        let log = Archive.ChangeLog(of: changes.cluster, in: try changes.place.open(staging: root.path, engine: engine))
        let content = try await log.replay(
            through: revision, onto: host.snapshot(of: "rewritten"), etcdVersion: version, bumpedBy: 1000
        ).content
        let deferred = try await host.replay(changes, for: "deferred") { _ in }.content
        #expect(deferred.hashKV == content.hashKV && deferred.revision == content.revision)
        #expect(deferred.compactRevision == content.compactRevision && deferred.leases == content.leases)
        #expect(try DatabaseFile(path: host.snapshot(of: "deferred")).summary().revision == revision)

        if isRestarted { host.verified.forget(host.snapshot(of: "deferred")) }
        let peer = "http://127.0.0.1:1"
        let member = MemberSpec(
            identity: MemberIdentity(cluster: "default/copy", clusterUID: "deferred", incarnation: "i", member: "m0"),
            version: version, clientURL: "http://127.0.0.1:2", peerURL: peer,
            initialCluster: [.init(name: "m0", url: peer)])
        let figures = DataFigures(of: content, etcdVersion: version)
        try await host.createData(of: [member], matching: figures) { _ in }
        #expect(
            try DatabaseFile(path: host.home(of: member.identity).databasePath).summary().revision == revision + 1000)
    }
}
