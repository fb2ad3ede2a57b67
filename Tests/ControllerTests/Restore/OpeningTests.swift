import Members
import Model
import TestSupport
import Testing

@testable import Controller
@testable import Plans

/// The restart of a migration's destination at its final addresses.
struct OpeningTests {
    private func etcdctl(_ endpoint: String, _ words: String...) async throws -> String {
        try await ChildProcess.run("/usr/bin/etcdctl", ["--endpoints", endpoint] + words).output
    }

    @Test("The private address of a member that has just left does not hold up the others")
    func memberHasLeft() async throws {
        try await ControllerParts.run(loops: ControllerLoops.Options()) { parts in
            defer { endMembers(under: parts.members) }
            var (cluster, member, restore) = (EtcdCluster(), MemberStatus(), ClusterRestoreStatus())
            cluster.metadata = ObjectMeta(name: "new", namespace: "default")
            (cluster.metadata.uid, cluster.status.incarnation, member.name) = ("u", "one", "new-0")
            cluster.spec.version = await parts.services.local.hosts.installedVersions().first
            member.endpoint = "http://127.0.0.1:\(try FreePort.next())"
            member.peerURL = "http://127.0.0.1:\(try FreePort.next())"
            cluster.status.members = [member]
            let hidden = "http://127.0.0.1:\(try FreePort.next())"
            (restore.phase, restore.fence) = (.opening, ["new-0": hidden, "new-1": "http://127.0.0.1:9"])
            try await parts.services.local.executor.perform(.runFenced(restore.fence), for: cluster)
            try await eventually("the member has data", timeout: .seconds(60)) {
                try await etcdctl(hidden, "put", "order", "paid").contains("OK")
            }
            (cluster.spec.restore, cluster.status.restore) = (ClusterRestore(), restore)
            try await eventually("the destination is open", timeout: .seconds(60)) {
                _ = try await parts.take(RestoreStage.self, &cluster)
                return cluster.status.restore?.isOpen == true
            }
            #expect(try await etcdctl(member.endpoint, "get", "order").contains("paid"))
        }
    }
}
