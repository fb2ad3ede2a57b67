import Model
import TestSupport
import Testing

/// Members in Pods whose connections pass a NAT, as with a service mesh.
@Suite(.enabled(if: PodRig.isPossible, PodRig.needs), .timeLimit(.minutes(10)))
struct RejectedPeerTests {
    @Test("A peer that etcd rejects for its source address is named, with that address")
    func translatedAddress() async throws {
        try await PodRig.run { rig in
            try await ControllerFixture.run(extraArguments: PodRig.controllerArguments) { controller, _ in
                let rule = "type nat hook postrouting priority 100; tcp dport 2380 snat to \(PodRig.router);"
                let nat = try await ChildProcess.run("/usr/sbin/nft", ["add table ip mesh { chain out { \(rule) }; }"])
                try #require(nat.status == 0, "\(nat.errors)")
                try await rig.addPool(to: controller, versions: [.v3_5_30])
                try await controller.apply(
                    ControllerFixture.manifest(
                        "orders", version: EtcdNumber.v3_5_30, more: "  placement: {pool: kubernetes}"))
                try await controller.wait(
                    for: EtcdCluster.self, "orders", until: "names the cause", timeout: .seconds(180)
                ) {
                    $0.status.conditions[.ready]?.message.contains("from the source address \(PodRig.router)") == true
                }
                _ = try await ChildProcess.run("/usr/sbin/nft", ["delete table ip mesh"])
                let cluster = try await controller.waitForCluster("orders")
                #expect(!cluster.status.members.contains { $0.message.contains("source address") })
            }
        }
    }
}
