import Etcd
import Testing

@testable import Client

struct RecoveryRecordTests {
    @Test("The record gets a member's new address, and keeps those of lost members and of a load balancer")
    func endpoints() {
        let former = ["a", "b"].map { EtcdMember(name: $0, clientURLs: ["http://\($0):2379"]) }
        let moved = [EtcdMember(name: "a", clientURLs: ["http://x:2379"])]
        #expect(
            RecoveryRecord.endpoints(former.flatMap(\.clientURLs), former: former, present: moved) == [
                "http://b:2379", "http://x:2379",
            ])
        #expect(RecoveryRecord.endpoints(["http://lb:1"], former: former, present: moved) == ["http://lb:1"])
    }
}
