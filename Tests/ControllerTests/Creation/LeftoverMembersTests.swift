import Glibc
import Hosts
import Model
import Observers
import TestSupport
import Testing

@testable import Controller
@testable import Members

/// A record that is created again after the record store was lost.
@Suite(.timeLimit(.minutes(5)))
struct LeftoverMembersTests {
    @Test("A new cluster does not start beside the data of an earlier one with its name")
    func data() async throws {
        try await ControllerParts.run { parts in
            let local = parts.services.local
            var cluster = EtcdCluster()
            cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
            try await local.planner.requireNoLeftovers(of: cluster)
            let home = "\(parts.members)/default/orders/default-orders-1/orders-0"
            for path in ["\(home)/data/member/snap", "\(home)/data/member/wal"] {
                try WorkDirectory(path).make()
            }
            // An empty home holds nothing that could be lost.
            try await local.planner.requireNoLeftovers(of: cluster)
            for path in ["snap/db", "wal/0.wal"] {
                try writeTextFile("\(home)/data/member/\(path)", "data")
            }
            let problem = await #expect(throws: AccessProblem.self) {
                try await local.planner.requireNoLeftovers(of: cluster)
            }
            #expect(problem?.reason == "MembersExist" && problem?.description.contains(home) == true)
            cluster.metadata.name = "orders2"
            try await local.planner.requireNoLeftovers(of: cluster)
        }
    }
}
