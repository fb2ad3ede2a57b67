import Etcd
import TestSupport
import Testing

@testable import Replication

/// The keys that show whether a destination has the last revisions of its source.
struct ReplaySampleTests {
    @Test("The last revision is always checked, whatever the changes before it were", arguments: [true, false])
    func lastRevision(isDeletion: Bool) {
        let changes = (1...200).map { number -> WatchEvent in
            let deletes = number == 200 ? isDeletion : number % 2 == 0
            return WatchEvent(
                kind: deletes ? .delete : .put,
                keyValue: KeyValue(key: Array("k\(number)".utf8), modRevision: Int64(number)))
        }
        for _ in 0..<20 {
            let samples = ExactReplay.samples(of: TestSeed.shuffle(changes))
            #expect(samples.contains { $0.keyValue.modRevision == 200 })
            #expect(samples.count == 32 && samples.allSatisfy { $0.keyValue.modRevision > 140 })
        }
    }
}
