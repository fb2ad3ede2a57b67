import Model
import Testing

struct RecordPartsTests {
    @Test("A change of a copy leaves the original as it was")
    func copies() {
        var original = EtcdCluster()
        original.metadata.name = "orders"
        var copy = original
        #expect(copy == original)
        copy.metadata.name = "billing"
        copy.spec.paused = true
        copy.status.leader = "billing-0"
        #expect(original.metadata.name == "orders")
        #expect(!original.spec.paused)
        #expect(original.status.leader == "")
        #expect(copy != original)
    }

    @Test("Records with the same content are equal, whatever they share")
    func equality() {
        var (first, second) = (EtcdCluster(), EtcdCluster())
        first.status.leader = "orders-0"
        #expect(first != second)
        second.status.leader = "orders-0"
        #expect(first == second)
    }

    @Test("A cluster is as small as three pointers")
    func size() {
        #expect(MemoryLayout<EtcdCluster>.size == 3 * MemoryLayout<Int>.size)
    }
}
