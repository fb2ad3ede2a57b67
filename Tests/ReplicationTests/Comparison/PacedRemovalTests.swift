import Etcd
import Replication
import Synchronization
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(15)), .serialized)
struct PacedRemovalTests {
    private var quick: PacedRemoval.Options {
        var options = PacedRemoval.Options()
        options.pause = .milliseconds(2)
        return options
    }

    @Test("Only proven and unchanged keys are removed, also after a restart of the removal")
    func removal() async throws {
        try await CopyEnds.with { ends in
            let client = try ends.from().preferred
            try await ends.from().bulkWrite { writer in
                for index in 0..<2_000 { try await writer.put(text("/events/\(index)"), text("\(index)")) }
                try await writer.put(text("/pods/1"), text("stays"))
            }
            let selection = try KeySelection([.init("/events/")])
            let copy = CopyReplication(
                source: try ends.from(), destination: try ends.to(), name: "m", selection: selection)
            let comparison = KeyspaceComparison(
                source: try ends.from(), destination: try ends.to(), name: "m", selection: selection)
            let proof = try await whileCopying(copy) { witness in
                try await witness.waitUntilEqual(ends)
                return try #require(try await comparison.run().proof)
            }
            // Three keys since the proof: one changed, one created again, one new.
            try await client.put("/events/5", "newer")
            try await client.deleteRange(DeleteRangeRequest(.key("/events/6")))
            try await client.put("/events/6", "6")
            try await client.put("/events/new", "new")

            let removal = PacedRemoval(from: try ends.from(), proof: proof, options: quick)
            // It ends between two batches, because etcd may apply a cancelled one after the keys were counted.
            let first = Task {
                try await removal.run { if $0.removed > 200 { withUnsafeCurrentTask { $0?.cancel() } } }
            }
            await #expect(throws: CancellationError.self) { try await first.value }
            let left = try await client.count(.prefix("/events/"))
            #expect(left > 3 && left < 1_800)
            // The revision that the removal has read is compacted in the meantime.
            try await client.compact(at: try await client.status().header.revision)
            let progress = try await removal.run()
            #expect(progress.removed == Int(left) - 3)
            #expect(progress.changed == 3)
            #expect(progress.total == Int(left))
            let rest = try await client.range(RangeRequest(.all)).keyValues.map(\.keyText)
            #expect(rest == ["/events/5", "/events/6", "/events/new", "/pods/1"])
            #expect(try await removal.run().removed == 0)
        }
    }

    @Test("No key is removed from a cluster that was not compared")
    func otherCluster() async throws {
        try await CopyEnds.with { ends in
            try await ends.to().preferred.put("k", "v")
            let proof = ComparisonProof(
                sourceID: try await ends.from().preferred.status().header.clusterID, sourceRevision: 100,
                selection: .everything)
            let removal = PacedRemoval(from: try ends.to(), proof: proof, options: quick)
            let error = await #expect(throws: ReplicationError.self) { try await removal.run() }
            #expect(error?.code == .diverged)
            let same = PacedRemoval(from: try ends.from(), proof: proof, options: quick)
            #expect(await #expect(throws: ReplicationError.self) { try await same.run() }?.code == .diverged)
        }
    }
}
