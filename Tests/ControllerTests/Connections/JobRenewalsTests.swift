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
}
