import Model
import TestSupport
import Testing

/// A learner on another machine, with TLS and users.
@Suite(.enabled(if: RealEtcd.isAvailable(.v3_5_30), "needs etcd 3.5.30"))
struct LearnerTests {
    private static let name = "orders-learner-0"

    @Test("Backups come from the learner, and the cluster serves from its data after all voters were destroyed")
    func recovery() async throws {
        let versions = FeatureCluster.etcdDirectories
        try await ControllerFixture.run(extraArguments: versions) { controller, _ in
            let agent = try await controller.addHost(arguments: versions)
            let cluster = FeatureCluster(
                features: FeatureCase(.recover, .v3_5_30, .local, .learner), controller: controller, imported: nil)
            try await cluster.setPassword("first")
            // The selector of the learner makes the controller turn on TLS.
            let more = """
                  args: {bcrypt-cost: "4"}
                  auth: {enabled: true, secretRef: {name: orders-root}}
                  learners: {hostSelector: {rack: "2"}, backups: true}
                """
            let size = Soak.isLong ? 3 : 1
            let applied = try await controller.apply(
                ControllerFixture.manifest("orders", size: size, version: EtcdNumber.v3_5_30, more: more))
            try #require(applied.status == 0, "\(applied.errors)")
            let first = try await cluster.settle("has a learner") {
                $0.status.conditions[.learnersReady]?.status == .true
            }
            let learner = try #require(first.status.learners.first)
            #expect((learner.name, learner.host, learner.role) == (Self.name, "rack2", .learner))
            #expect(first.status.members.map(\.host) == Array(repeating: "local", count: size))
            #expect(try await !controller.succeed("endpoints", "orders").contains(learner.endpoint))
            let refusal = try await controller.call(["defrag", "orders", Self.name])
            #expect(refusal.status != 0 && refusal.errors.contains("etcd does not defragment a learner"))

            try await Self.expectBackupFromLearner(controller)
            let access = try await cluster.access
            let (lease, revision) = try await Self.fill(access)
            let old = try await cluster.waitForLearner(at: revision)

            let start = ContinuousClock.now
            for member in old.status.members { try controller.destroy(member) }
            let lost = try await controller.wait(for: EtcdCluster.self, "orders", until: "has no quorum") {
                [.quorumLost, .failed].contains($0.status.phase)
            }
            #expect(lost.status.learners.first?.lag?.entries == nil)
            #expect(lost.status.conditions[.learnersReady]?.status == .unknown)
            let text = try await controller.succeed("recover", "orders", "--yes", "-o", "json")
            let choice = try #require(try Value(json: text).array?.first)
            #expect(choice["name"] == .string(Self.name) && choice["isLearner"] == true && choice["loss"] == "Unknown")
            // An index shows that the write-ahead log was applied.
            #expect(choice["revision"]?.integer == revision && choice["raftIndex"]?.integer ?? 0 > 0, "\(choice.json)")

            let key = try await ClientAccess.succeed("the key is read") {
                try await access.etcdctl("get", "leased", "--write-out=fields")
            }
            if Soak.isLong { #expect(ContinuousClock.now - start < .seconds(60)) }
            #expect(key.contains("\"Lease\" : \(UInt64(lease, radix: 16) ?? 0)"), "\(key)")
            let time = try await ClientAccess.succeed("the lease is read") {
                try await access.etcdctl("lease", "timetolive", lease)
            }
            #expect(time.contains("granted with TTL(3000s)"), "\(time)")
            // Only the data has the password of root; a client without it stays out.
            var stranger = access
            stranger.password = "wrong"
            #expect(try await stranger.etcdctl("get", "leased").status != 0)
            let users = try await ClientAccess.succeed("the users are read") {
                try await access.etcdctl("user", "list")
            }
            #expect(users.contains("root"))

            let new = try await cluster.settle("has a learner again") {
                $0.status.clusterID != old.status.clusterID && $0.status.conditions[.learnersReady]?.status == .true
            }
            #expect(new.status.learners.map(\.name) == [Self.name] && new.status.learners.first?.id != learner.id)
            try await agent.end()
        }
    }

    /// On a loaded machine the learner may be behind, and a voting member then sends the snapshot.
    private static func expectBackupFromLearner(_ controller: ControllerFixture) async throws {
        try await eventually("a backup comes from the learner", timeout: .seconds(120), poll: .seconds(1)) {
            let backup = uniqueName()
            try await controller.succeed("backup", "orders", "--name", backup, "--wait")
            return try await controller.record(EtcdBackup.self, backup)?.status.member == name
        }
    }

    /// Writes a key with a lease, and returns the lease and the revision.
    private static func fill(_ access: ClientAccess) async throws -> (lease: String, revision: Int64) {
        let granted = try await ClientAccess.succeed("a lease is granted") {
            try await access.etcdctl("lease", "grant", "3000")
        }
        let lease = String(try #require(granted.split(separator: " ").dropFirst().first))
        let put = try await ClientAccess.succeed("a key is written") {
            try await access.etcdctl("put", "leased", "kept", "--lease", lease, "--write-out=json")
        }
        return (lease, try #require(try Value(json: put)[path: "header", "revision"]?.integer))
    }
}
