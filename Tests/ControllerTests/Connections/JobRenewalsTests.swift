import ControllerRuntime
import Etcd
import Model
import Store
import Synchronization
import TestSupport
import Testing

@testable import Controller

/// Long jobs are replaced when their inputs change.
@Suite(.timeLimit(.minutes(2)))
struct JobRenewalsTests {
    enum Change: CaseIterable {
        case endpoints, members, password, certificates, clusterID, setting, namedSecret, revision, otherSetting
    }

    private static func apply(_ change: Change, to cluster: EtcdCluster, in store: RecordStore) async throws {
        var cluster = cluster
        switch change {
        case .endpoints: cluster.spec.endpoints = ["http://127.0.0.1:2"]
        case .members: cluster.status.members = [MemberStatus()]
        case .setting: cluster.spec.backup?.compression = .none
        case .otherSetting: cluster.spec.deletionProtection = true
        case .password, .namedSecret:
            var secret = try await store.get(Secret.self, named: change == .password ? "user" : "keys", in: "default")
            secret.data["password"] = Base64.encode(Array("second".utf8))
            _ = try await store.update(secret)
        case .certificates:
            cluster.spec.tls = ClusterTLS()
            cluster.spec.tls?.serverName = "etcd"
        case .clusterID: cluster.status.clusterID = "ab"
        case .revision: cluster.status.revision = 7
        }
        let status = cluster.status
        cluster = try await store.update(cluster)
        cluster.status = status
        try await store.updateStatus(cluster)
    }

    @Test(
        "A job starts again after each change of its inputs, and after no other", arguments: Change.allCases
    )
    func renewal(_ change: Change) async throws {
        try await ControllerParts.run { parts in
            var secret = Secret()
            secret.metadata = ObjectMeta(name: "user", namespace: "default")
            secret.data = ["username": "root", "password": "first"].mapValues { Base64.encode(Array($0.utf8)) }
            _ = try await parts.store.create(secret)
            secret.metadata.name = "keys"
            _ = try await parts.store.create(secret)
            let cluster = try await parts.importCluster("orders", at: ["http://127.0.0.1:1"]) {
                $0.spec.auth = ClusterAuth()
                $0.spec.auth?.secretRef = LocalReference(name: "user")
                $0.spec.backup = BackupPolicy()
                $0.spec.backup?.interval = .seconds(3600)
                $0.spec.backup?.encryption = BackupEncryption()
                $0.spec.backup?.encryption?.secretRef = LocalReference(name: "keys")
            }
            let source = JobSource(record: cluster, clusters: ["orders"], keepsSecrets: true) {
                $0.spec.backup?.encoded ?? .null
            }
            let starts = Mutex(0)
            let isDone = Mutex(false)
            async let result = parts.services.renewals.hold(source) { _ in
                starts.withLock { $0 += 1 }
                while !isDone.withLock(\.self) { try await Task.sleep(for: .milliseconds(5)) }
                return starts.withLock(\.self)
            }
            try await eventually("the job runs") { starts.withLock(\.self) == 1 }
            try await Self.apply(change, to: cluster, in: parts.store)
            await parts.services.renewals.review(RecordID(of: cluster))
            let expected = [.revision, .otherSetting].contains(change) ? 1 : 2
            try await eventually("the job runs again") { starts.withLock(\.self) == expected }
            await parts.services.renewals.review(RecordID(of: cluster))
            isDone.withLock { $0 = true }
            #expect(try await result == expected)
        }
    }

    @Test("A new recorder stores the changes that etcd has compacted meanwhile, and each Secret gives it its key")
    func handover() async throws {
        try await withRealEtcd { etcd in
            let backup: Value = ["interval": "1h", "log": ["interval": "1h"]]
            try await RunningCluster.run([
                "provider": "Imported", "endpoints": etcd.endpoints.encoded, "backup": backup,
            ]) {
                cluster in
                func shows(_ metric: String) async throws -> Bool {
                    try await LoopbackHTTP.get(port: etcd.members[0].clientPort, path: "/metrics").body
                        .contains("\netcd_debugging_mvcc_\(metric)\n")
                }
                try await cluster.wait("the recorder watches") { _ in try await shows("watcher_total 1") }
                for value in ["a", "b", "c"] { try await cluster.client.put("key", value) }
                try await cluster.wait("it has the changes") { _ in try await shows("events_total 3") }
                try await etcd.etcdctl("compact", "4")

                // The Secret comes after the spec that names it.
                try await cluster.change([
                    "backup": ["log": ["interval": "1s"], "encryption": ["secretRef": ["name": "late"]]]
                ])
                try await cluster.wait("a backup has failed") { try await $0.status.backup?.failures ?? 0 > 0 }
                #expect(cluster.segments().isEmpty)
                var secret = try await cluster.parts.store.get(Secret.self, named: "keys", in: "default")
                secret.metadata = ObjectMeta(name: "late")
                secret = try await cluster.parts.store.create(secret)
                try await cluster.wait("the log has the first key") { try await $0.logs(withKey: "keys-1") }
                #expect(cluster.segments().first?.hasSuffix("01-0000000000000000004.log.zst.sealed") == true)

                (secret.data["second"], secret.data["current"]) = (
                    secret.data["keys-1"], Base64.encode(Array("second".utf8))
                )
                try await cluster.parts.store.update(secret)
                try await cluster.wait("the log has the second key") { try await $0.logs(withKey: "second") }
                #expect(try await cluster.status.backup?.log?.gapTime == nil)
            }
        }
    }
}
