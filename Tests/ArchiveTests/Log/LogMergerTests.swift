import Crypto
import Etcd
import Model
import Synchronization
import TestSupport
import Testing

@testable import Archive

@Suite(.timeLimit(.minutes(5)))
struct LogMergerTests {
    /// A log of six segments with two revisions each, and random notes about few leases.
    private struct Scene {
        let storage: MemoryStorage
        let keys: BackupKeyring
        var samples: [SampleSegment] = []
        /// The objects of the samples.
        var names: [String] = []

        /// Stores a segment for each name of a key; "" means no encryption.
        init(keys used: [String] = Array(repeating: "a", count: 6), valueSize: Int = 20) async throws {
            storage = try MemoryStorage()
            let entries = ["a": SampleBytes.make(32, seed: 1), "b": SampleBytes.make(32, seed: 2)]
            keys = try BackupKeyring(entries: entries, source: "test")
            var random = SeededRandom(seed: TestSeed.of("merged leases"))
            for (after, id) in zip(stride(from: Int64(0), to: 100, by: 2), used) {
                let leases: [(id: Int64, revision: Int64, seconds: Int64)] = (0..<3).map { _ in
                    (.random(in: 0...4, using: &random), after + 1, .random(in: 0...3, using: &random))
                }
                let sample = SampleSegment(
                    of: orders, after: after, through: after + 2, valueSize: valueSize, leases: leases)
                let key = id.isEmpty ? nil : SealingKey(id: id, bytes: entries[id] ?? SampleBytes.make(32, seed: 3))
                let form = StoredForm(compression: .zstd, key: key)
                try await ChangeLog(of: orders, in: storage, form: form).store(sample.name, sample.bytes)
                samples.append(sample)
                names.append(sample.name.description + form.suffix)
            }
        }

        var log: ChangeLog { ChangeLog(of: orders, in: storage, keys: keys) }
        var merger: LogMerger { LogMerger(of: orders, in: storage, keys: keys) }

        func key(_ name: String) throws -> ObjectKey { try log.place().appending(name) }
        func ranges() async throws -> [String] { try await log.segments().map { "\($0.after)-\($0.through)" } }

        func mergeAll(in other: (any BackupStorage)? = nil) async throws {
            let merger = LogMerger(of: orders, in: other ?? storage, keys: keys)
            var rest = names
            while rest.count > 1 {
                let (count, proof) = try await merger.merge(rest)
                if let proof { try await merger.release(names, of: proof.name, digest: proof.digest) }
                rest.removeFirst(count)
            }
        }

        /// A reader with the first listing gets the recorded bytes, and one with a new listing the same revisions.
        func expectWhole() async throws {
            let (log, objects) = (log, try await log.index())
            for (sample, name) in zip(samples, names) {
                #expect(try await log.plainBytes(of: sample.name, listedAt: key(name)) == sample.bytes)
                let time = Timestamp(secondsSinceEpoch: sample.name.through) + .milliseconds(500)
                let found = try await log.revision(at: time, after: 0, in: objects, knownThrough: nil)
                #expect(found == sample.name.through)
            }
        }
    }

    @Test("A merge that is killed at any step leaves every point, and the next one finishes it", arguments: 0...7)
    func killed(steps: Int) async throws {
        let scene = try await Scene()
        let interrupted = InterruptedStorage(scene.storage, after: steps)
        try? await scene.mergeAll(in: interrupted)
        #expect(interrupted.wasKilled == (steps < 7))
        try await scene.expectWhole()
        if let merged = try await scene.merger.list().first(where: \.isMerged) {
            try await scene.merger.release(scene.names, of: merged.name, digest: nil)
        } else {
            try await scene.mergeAll()
        }
        #expect(try await scene.ranges() == ["0-12"])
        try await scene.expectWhole()
    }

    @Test("From each backup to each revision, the same changes and notes about leases count as before")
    func leases() async throws {
        let scene = try await Scene()
        let parts = try scene.samples.map { try LogSegment(bytes: $0.bytes, as: $0.name) }
        try await scene.mergeAll()
        let object = try #require(try await scene.log.objects().first)
        let merged = try await scene.log.read(object.key, at: object.value)
        #expect(merged.entries == parts.flatMap(\.entries) && merged.time == parts[5].time && merged.eventCount == 12)
        for base in 0..<12 {
            for end in (base + 1)...12 {
                var trail = LeaseTrail(after: Int64(base), through: Int64(end))
                let last: Int = min(5, (end + 1) / 2)
                let wanted = parts[(base / 2)...last].flatMap(\.leases)
                #expect(trail.notes(in: merged) == wanted)
            }
        }
    }

    @Test(
        "Each change keeps its key, and one whose key is missing stays where it is",
        arguments: [
            (["", "", "a", "a", "b", "b"], ["0-4", "4-8", "8-12"]),
            (["a", "", "a", "b", "b", "b"], ["0-2", "2-4", "4-6", "6-12"]),
            (["a", "a", "lost", "lost", "a", "a"], ["0-4", "4-6", "6-8", "8-12"]),
        ])
    func keys(used: [String], expected: [String]) async throws {
        let scene = try await Scene(keys: used)
        try await scene.mergeAll()
        #expect(try await scene.ranges() == expected)
        for segment in try await scene.merger.list() where segment.isMerged {
            let stored = try await scene.log.storedBytes(at: segment.object.key)
            let form = try LogSegment.unpack(stored, of: segment.object.key, keys: scene.keys, limit: 1 << 20).form
            let wanted: String = used[Int(segment.revisions.after) / 2]
            #expect((form.key?.id ?? "") == wanted)
        }
    }

    @Test(
        "A part that is missing, damaged, foreign or locked is not deleted or hidden",
        arguments: [
            ("missing", ["0-4", "6-12"]), ("damaged", ["0-4", "4-6", "6-12"]), ("foreign", ["0-4", "4-6", "6-12"]),
            ("locked", ["0-12", "4-6", "6-8", "8-10", "10-12"]),
        ])
    func badPart(harm: String, expected: [String]) async throws {
        let scene = try await Scene(keys: Array(repeating: "", count: 6))
        let key = try scene.key(scene.names[2])
        if harm != "locked" { try await scene.storage.delete(key) }
        scene.storage.faults.withLock { $0.locked = harm == "locked" ? scene.names[2] : nil }
        if harm == "damaged" { scene.storage.plant([1, 2, 3], at: key) }
        if harm == "foreign" {
            let other = ClusterIncarnation(namespace: "default", name: "orders", incarnation: "another")
            let bytes = SampleSegment(of: other, after: 4, through: 6).bytes
            try await FormWriter.store(bytes, as: key, in: scene.storage, form: StoredForm(compression: .zstd))
        }
        if harm == "locked" {
            let refusal = await #expect(throws: ArchiveError.self) { try await scene.mergeAll() }
            #expect(refusal?.code == .locked)
        } else {
            try await scene.mergeAll()
        }
        #expect(try await scene.ranges() == expected)
    }

    @Test("A damaged merged segment is set aside, and its parts stay", arguments: [false, true])
    func damagedResult(isFoundAtOnce: Bool) async throws {
        let scene = try await Scene()
        let proof = try #require(try await scene.merger.merge(scene.names).proof)
        let key = try scene.key(proof.name)
        scene.storage.plant(try await scene.log.storedBytes(at: key).dropLast(), at: key)
        if isFoundAtOnce {
            await #expect(throws: ArchiveError.self) { try await scene.mergeAll() }
        } else {
            try await scene.merger.release(scene.names, of: proof.name, digest: proof.digest)
        }
        #expect(try await scene.merger.list().map(\.name) == scene.names)
        #expect(try await scene.storage.list(below: orders.key().appending("damaged")).count == 1)
    }

    @Test("A segment with the name of a part and other bytes stays")
    func otherBytes() async throws {
        let scene = try await Scene()
        let proof = try #require(try await scene.merger.merge(scene.names).proof)
        let other = SampleSegment(of: orders, after: 4, through: 6)
        try await scene.log.store(other.name, other.bytes)
        try await scene.merger.release(scene.names + [other.name.description], of: proof.name, digest: nil)
        #expect(try await scene.merger.list().map(\.name) == [proof.name, other.name.description])
    }

    @Test("A merged segment ends when it is full")
    func full() async throws {
        let scene = try await Scene(keys: ["", "", ""], valueSize: 2 << 20)
        #expect(try await scene.merger.merge(scene.names).count == 2)
    }

    @Test("A copy gets no change twice, whichever storage merges first, and a hole in it is filled")
    func copies() async throws {
        let (merged, recorded) = (try await Scene(), try await Scene())
        try await merged.mergeAll()
        func copy(from source: Scene, to target: Scene) async throws -> Int {
            try await LogCopier(of: orders, from: source.storage, to: target.storage, keys: source.keys)
                .complete(after: 0, newest: 12, comparesBytes: true).copied.count
        }
        #expect(try await copy(from: merged, to: recorded) == 0)
        #expect(try await copy(from: recorded, to: merged) == 0)
        try await recorded.storage.delete(recorded.key(recorded.names[3]))
        #expect(try await copy(from: merged, to: recorded) == 1)
        try await recorded.expectWhole()
    }

    @Test("A copy and a pruning succeed if the parts are merged after their listing")
    func afterListing() async throws {
        let (scene, copy) = (try await Scene(), try await Scene(keys: []))
        let listing = try await scene.merger.list().map(\.object)
        try await scene.mergeAll()
        scene.storage.faults.withLock { $0.listing = listing }
        let batch = try await LogCopier(of: orders, from: scene.storage, to: copy.storage, keys: scene.keys)
            .copy(after: 4, recent: [], form: StoredForm())
        #expect(batch.isComplete && batch.damaged.isEmpty)
        #expect(try await copy.ranges() == ["0-12"])
        scene.storage.faults.withLock { $0.listing = listing }
        try await scene.log.remove(through: 6)
        try await scene.expectWhole()
    }

    @Test("A merged segment that is sealed later still gives its parts")
    func sealed() async throws {
        let scene = try await Scene(keys: ["", "", ""])
        try await scene.mergeAll()
        let plain = try #require(try await scene.log.objects().values.first)
        let keys = BackupKeyring(try BackupKeyring.key("a", in: scene.keys, of: "test"), source: "test")
        try await ObjectSealer(keys: keys).seal(plain, in: scene.storage, to: scene.storage)
        try await scene.storage.delete(plain)
        #expect(try await scene.merger.list().map { $0.isMerged && $0.isSealed } == [true])
        try await scene.expectWhole()
    }
}
