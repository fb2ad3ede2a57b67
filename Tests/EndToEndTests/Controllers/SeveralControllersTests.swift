import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

/// Three controllers that share their records in etcd, all on loopback.
@Suite(.timeLimit(.minutes(15)))
struct SeveralControllersTests {
    @Test("When the leader is killed, clients continue with another controller, and it observes clusters")
    func killedLeader() async throws {
        try await withRealEtcd { etcd in
            func options(_ name: String) -> [String] {
                ["--name", name, "--store", "etcd", "--store-endpoints", etcd.endpoints.joined(separator: ",")]
            }
            try await ControllerFixture.run(extraArguments: options("one")) { first, leader in
                // The others need the same keys, authority and token.
                let keys = first.file("keys.tar.gz")
                let files = ["keys", "api/authority.pem", "api/admin.token"]
                let packed = try await ChildProcess.run("/usr/bin/tar", ["-czf", keys, "-C", first.data] + files)
                try #require(packed.status == 0, "\(packed.errors)")
                try await ControllerFixture.run(extraArguments: options("two"), opening: keys) { second, _ in
                    try await ControllerFixture.run(extraArguments: options("three"), opening: keys) { third, _ in
                        try await Self.replace(&leader, of: first, by: [second, third], watching: etcd.endpoints[0])
                    }
                }
            }
        }
    }

    /// Kills the leader and continues with the kubeconfig that names all controllers.
    private static func replace(
        _ leader: inout ChildProcess, of first: ControllerFixture, by others: [ControllerFixture],
        watching endpoint: String
    ) async throws {
        let all = first.file("all.yaml")
        try await first.succeed(
            "kubeconfig", "--user", "admin", "--group", "lodestone:admins", "-o", all, "--server",
            ([first] + others).map(\.url).joined(separator: ","))
        let old = first.file("old.yaml")
        try writeTextFile(old, manifest("old", endpoint))
        try await first.succeed("apply", "-f", old)
        try await first.succeed("wait", "ec/old", "--for", "condition=Ready", "--timeout", "60s")
        // The leader rarely writes a status without news, but a follower shows when the members were last observed.
        var last = try #require(try await others[0].record(EtcdCluster.self, "old"))
        try await eventually("a follower shows a newer time of an unchanged record", timeout: .seconds(60)) {
            let next = try #require(try await others[0].record(EtcdCluster.self, "old"))
            defer { last = next }
            return next.metadata.resourceVersion == last.metadata.resourceVersion
                && next.status.observedTime != last.status.observedTime
        }
        try await eventually("a follower shows the leader's trends", timeout: .seconds(90), poll: .seconds(1)) {
            try await others[0].succeed("describe", "ec", "old").contains("Read latency")
        }

        // Each controller copies a release that another one has received.
        try writeFile(SampleRelease().bytes, to: first.file("etcd.tar.gz"))
        try await others[0].succeed("etcd", "add", first.file("etcd.tar.gz"), "--sha256", SampleRelease().sha256)
        try await eventually("another follower has the archive", timeout: .seconds(60)) {
            directoryEntries("\(others[1].data)/releases") == ["\(SampleRelease().sha256).tar.gz"]
        }

        // The lease never runs out now, so another controller leads only if the witness ends it.
        let renewal = Task { await keepLeaseOfOne(at: endpoint) }
        defer { renewal.cancel() }
        leader.signal(SIGKILL)
        try await leader.waitForExit()
        let new = first.file("new.yaml")
        try writeTextFile(new, manifest("new", endpoint))
        try await first.succeed("apply", "-f", new, "--kubeconfig", all)
        // Only a leader observes clusters.
        try await first.succeed(
            "wait", "ec/new", "--for", "condition=Ready", "--timeout", "60s", "--kubeconfig", all)
        let list = try await first.succeed("controller", "list", "--kubeconfig", all)
        #expect(list.contains(/one +Missing/) && list.contains(/(two|three) +Leader/), "\(list)")
        #expect(try await others[0].lodestone("controller", "remove", "two").errors.contains("stop it first"))
        try await others[0].succeed("controller", "remove", "one")
        #expect(
            try await others[0].succeed("controller", "list", "-o", "name").split(separator: "\n") == ["three", "two"])
        leader = try await first.start()
        try await first.waitUntilReady()
    }

    /// Renews the lease of the controller `one` until the task is cancelled.
    private static func keepLeaseOfOne(at url: String) async {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        guard let endpoint = try? Endpoint(url: url) else { return }
        let client = EtcdClient(engine: engine, endpoint: endpoint)
        defer { client.close() }
        while !Task.isCancelled {
            // A call that fails is repeated in the next round.
            if let lease = try? await client.get("/lodestone/controllers/one")?.lease {
                _ = try? await client.leaseKeepAliveOnce(each: [lease], silence: .seconds(2))
            }
            try? await Task.sleep(for: .milliseconds(500))
        }
    }

    private static func manifest(_ name: String, _ endpoint: String) -> String {
        """
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata:
          name: \(name)
        spec:
          provider: Imported
          endpoints: ["\(endpoint)"]
        """
    }
}
