import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import Archive

struct PendingSegmentTests {
    @Test("A segment covers the present only if it has all changes that a member had then")
    func coverage() async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        try await withRealEtcd { etcd in
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            let revision = try await client.put("a", "1").header.revision
            let batch = try await client.withWatchStream { stream in
                try await stream.watch(.all, from: revision).next()
            }
            let received = Timestamp(secondsSinceEpoch: 1000)
            let now = received + .seconds(5)
            let cases: [(reached: Int64?, covered: Timestamp)] = [
                (revision, now), (revision - 1, now), (revision + 1, received), (nil, received),
            ]
            for (reached, covered) in cases {
                let pending = PendingSegment(
                    of: orders, clusterID: 1, after: revision - 1, knownAt: nil, limit: 1 << 20)
                var changes = ChangeBatch(batch, time: received, caughtUpThrough: 0)
                try pending.add(&changes)
                #expect(pending.take(at: now, reached: reached)?.covered == covered, "\(String(describing: reached))")
            }
            for (pause, caughtUpThrough, lacksTimes) in [(9, revision, true), (0, revision, false), (9, 0, false)] {
                let pending = PendingSegment(
                    of: orders, clusterID: 1, after: revision - 1, knownAt: received - .seconds(pause), limit: 1 << 20)
                var changes = ChangeBatch(batch, time: received, caughtUpThrough: caughtUpThrough)
                try pending.add(&changes)
                #expect(pending.take(at: now, reached: revision)?.lacksTimes == lacksTimes)
            }
            for asked in [received - .milliseconds(3), received, now] {
                for reached in [revision, revision + 1] {
                    let pending = PendingSegment(
                        of: orders, clusterID: 1, after: revision - 1, knownAt: nil, limit: 1 << 20)
                    var changes = ChangeBatch(batch, time: received, caughtUpThrough: reached)
                    try pending.add(&changes)
                    let ready = try #require(pending.take(at: asked, reached: reached))
                    let hasEnded = try LogSegment(bytes: ready.bytes, as: ready.name).completeTime != nil
                    #expect(hasEnded == (reached == revision), "a catch-up to \(reached), asked at \(asked)")
                }
            }
        }
    }
}
