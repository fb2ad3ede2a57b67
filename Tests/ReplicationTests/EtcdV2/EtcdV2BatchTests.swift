import Etcd
import Model
import TestSupport
import Testing

@testable import Replication

struct EtcdV2BatchTests {
    private func key(_ text: String) -> [UInt8] { [UInt8](text.utf8) }

    private func put(_ name: String, _ value: String = "") -> EtcdV2Batch.Change {
        .put(key: key(name), value: key(value), ending: nil)
    }

    private func add(_ change: EtcdV2Batch.Change, _ batch: inout EtcdV2Batch) -> Bool { batch.add(change) }

    @Test("The last write of a key counts, and a deleted range replaces earlier writes in it")
    func coalescing() {
        var batch = EtcdV2Batch()
        #expect(add(put("/a/x", "1"), &batch))
        #expect(add(put("/b", "1"), &batch))
        #expect(add(put("/a/x", "2"), &batch))
        #expect(batch.changes == [put("/a/x", "2"), put("/b", "1")])
        #expect(add(.deleteRange(.prefix("/a/")), &batch))
        #expect(batch.count == 2)
        #expect(batch.changes == [put("/b", "1"), .deleteRange(.prefix("/a/"))])
        // etcd refuses a transaction that writes a key inside a range it deletes.
        #expect(!add(put("/a/y"), &batch))
        #expect(add(.delete(key: key("/a/y")), &batch))
        #expect(batch.changes.count == 2)
        #expect(add(.delete(key: key("/b")), &batch))
        #expect(batch.changes.count == 2)
    }

    @Test("A batch with its checkpoint stays within the limits of etcd")
    func limits() {
        var batch = EtcdV2Batch()
        for number in 0..<127 { #expect(add(put("/\(number)"), &batch)) }
        #expect(!add(put("/more"), &batch))
        #expect(!add(.deleteRange(.prefix("/z")), &batch))
        #expect(add(put("/7", "again"), &batch))
        batch = EtcdV2Batch()
        let big = [UInt8](repeating: 1, count: 1_400_000)
        #expect(add(.put(key: key("/big"), value: big, ending: nil), &batch))
        #expect(!add(put("/small"), &batch))
    }

    @Test("Random changes have the same result in batches as one by one")
    func randomChanges() {
        var random = SeededRandom(seed: TestSeed.of("batches"))
        var (expected, actual): ([[UInt8]: [UInt8]], [[UInt8]: [UInt8]]) = ([:], [:])
        func apply(_ change: EtcdV2Batch.Change, _ state: inout [[UInt8]: [UInt8]]) {
            switch change {
            case .put(let key, let value, _): state[key] = value
            case .delete(let key): state[key] = nil
            case .deleteRange(let range): state = state.filter { !range.contains($0.key) }
            }
        }
        var batch = EtcdV2Batch()
        for round in 0..<20_000 {
            let name = "/\(Int.random(in: 0..<5, using: &random))/\(Int.random(in: 0..<20, using: &random))"
            let change: EtcdV2Batch.Change =
                switch Int.random(in: 0..<20, using: &random) {
                case 0: .deleteRange(.prefix(String(name.prefix(3))))
                case 1..<6: .delete(key: key(name))
                default: put(name, "\(round)")
                }
            apply(change, &expected)
            if !batch.add(change) {
                // The order within a transaction does not matter, because each key is changed only once.
                for change in batch.changes.shuffled(using: &random) { apply(change, &actual) }
                batch = EtcdV2Batch()
                #expect(add(change, &batch))
            }
        }
        for change in batch.changes { apply(change, &actual) }
        #expect(actual == expected)
    }
}

struct EtcdV2LeasesTests {
    @Test("Keys that end in the same second share a lease, and the keys of a directory end with it")
    func sharing() async throws {
        var leases = EtcdV2Leases(clock: EtcdV2Clock())
        let now = Timestamp(secondsSinceEpoch: Timestamp.now.secondsSinceEpoch)
        var granted = 0
        for _ in 0..<3 {
            let lease = try await leases.lease(ending: now.secondsSinceEpoch + 30) { rest in
                granted += 1
                #expect((28.0...30.0).contains(rest.seconds))
                return 7
            }
            #expect(lease == 7)
        }
        #expect(granted == 1)
        #expect(EtcdV2Leases.second(of: now) == now.secondsSinceEpoch)
        #expect(EtcdV2Leases.second(of: now + .milliseconds(1)) == now.secondsSinceEpoch + 1)

        leases.note("/d", isDirectory: true, ends: now + .seconds(1))
        leases.note("/d/x", isDirectory: false, ends: now + .seconds(1))
        leases.note("/far", isDirectory: false, ends: now + .seconds(100))
        #expect(leases.inherited(by: "/d/x/y") == now + .seconds(1))
        #expect(Set(leases.due()) == ["/d", "/d/x"])
        leases.note("/d/x", isDirectory: false, ends: now + .seconds(100))
        #expect(leases.due() == ["/d"])
        leases.remove(below: "/d")
        #expect(leases.due().isEmpty)
        #expect(leases.inherited(by: "/d/x") == nil)
    }
}
