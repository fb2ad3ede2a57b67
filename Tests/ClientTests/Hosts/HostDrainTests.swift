@testable import Client
import Model
import Testing

struct HostDrainTests {
    @Test(
        "A drain is refused only if no other machine can ever reach the members",
        arguments: [
            (["127.0.0.1", "10.0.0.2"], true), (["10.0.0.1", "10.0.0.2"], false), (["127.0.0.1", "127.0.0.2"], false),
            (["127.0.0.1"], false),
        ])
    func loopback(_ addresses: [String], _ isRefused: Bool) {
        let hosts = addresses.enumerated().map { index, address in
            var host = EtcdHost()
            host.metadata = ObjectMeta(name: index == 0 ? "local" : "other")
            (host.status.address, host.status.members) = (address, 1)
            return host
        }
        let objection = HostDrainCommand.objection(toDraining: "local", among: hosts)
        #expect((objection?.contains("--member-address") ?? false) == isRefused)
    }
}
