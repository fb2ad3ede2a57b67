import Model
import Synchronization
import TestSupport
import Testing

@testable import Archive

/// A log of the revisions 101 to 500 in segments of two; each revision was received at its second.
struct OldLogTests {
    private let storage: MemoryStorage
    private let log: ChangeLog

    init() throws {
        storage = try MemoryStorage()
        log = ChangeLog(of: orders, in: storage)
        for after in stride(from: Int64(100), to: 500, by: 2) {
            try plant(SampleSegment(of: orders, after: after, through: after + 2), at: after + 3)
        }
    }

    private func plant(_ segment: SampleSegment, at second: Int64) throws {
        storage.plant(
            segment.bytes, at: try log.place().appending(segment.name.description),
            age: Timestamp.now - Timestamp(secondsSinceEpoch: second))
    }

    private func place(_ second: Int64, known untimed: [RestoreGap] = []) async throws -> TimeSearch.Answer {
        let index = try await log.index()
        var (search, stretch) = (
            TimeSearch(), TimeSearch.Stretch(index: index, start: 101, end: index.end ?? 0)
        )
        stretch.recorded.untimed = untimed
        return try await search.find(Timestamp(secondsSinceEpoch: second) + .milliseconds(200), in: stretch, of: log)
    }

    @Test("An early time is found without the later segments")
    func early() async throws {
        #expect(try await place(109) == .revision(109))
        #expect(storage.reads.withLock { $0 } <= 9)
    }

    @Test("A log that was recorded again from its beginning keeps its times")
    func recordedAgain() async throws {
        let again = SampleSegment(of: orders, after: 1, through: 504, caughtUpAt: 510)
        try plant(again, at: 511)
        for second: Int64 in [102, 333, 500] { #expect(try await place(second) == .revision(second)) }
        #expect("\(try await place(503))".contains("from revision 500 to revision 504"))
        #expect(try await place(510) == .revision(504))
        #expect(try await log.index().repetitions(behind: [101, 300]).filter { $0.value > 101 } == [again.name: 500])
    }

    @Test(
        "A setback of the clock far behind a time is found by the storage's times, or by a check",
        arguments: [false, true])
    func setback(isChecked: Bool) async throws {
        try plant(SampleSegment(of: orders, after: 500, through: 502, shift: -400), at: isChecked ? 503 : 103)
        var gap = RestoreGap(.timesUnknown, "", after: 500, through: 501)
        (gap.from, gap.to) = (Timestamp(secondsSinceEpoch: 100), Timestamp(secondsSinceEpoch: 500))
        #expect("\(try await place(120, known: isChecked ? [gap] : []))".contains("revision 120 or revision 502"))
    }

    @Test("A merged segment goes before its parts, and before a repetition")
    func merged() {
        let names = [(0, 2), (2, 4), (0, 9)].map { LogSegmentName(after: $0, through: $1) }
        let whole = LogSegmentName(after: 0, through: 6)
        #expect(SegmentIndex(names, merged: [whole]).chain(from: 1, through: 8) == [whole, names[2]])
    }

    @Test(
        "A merged segment beside its parts is read, also behind a hole or before the oldest backup",
        arguments: [[1, 9], [9], []] as [[Int64]])
    func mergedOutOfReach(backups: [Int64]) {
        let names = [(0, 2), (4, 6), (6, 8), (8, 10)].map { LogSegmentName(after: $0, through: $1) }
        let index = SegmentIndex(names, merged: [LogSegmentName(after: 4, through: 8)])
        #expect(index.repetitions(behind: backups) == [names[1]: 6, names[2]: 8])
    }

    @Test("A receipt is given once, and only for a segment with its times and its stored size")
    func receipts() async throws {
        let memory = StorageMemory()
        var log = log
        log.memory = memory
        let samples = [nil, nil, 600].enumerated().map { (index: Int, caughtUp: Int64?) in
            SampleSegment(of: orders, after: 500 + Int64(index), through: 501 + Int64(index), caughtUpAt: caughtUp)
        }
        for sample in samples { try await log.store(sample.name, sample.bytes) }
        let cut = try #require(try await log.index().object(of: samples[1].name))
        storage.plant([1], at: cut.key)
        let index = try await log.index()
        #expect(Array(memory.takeReceipts(for: index, of: log).keys) == [samples[0].name])
        #expect(memory.takeReceipts(for: index, of: log).isEmpty)
    }

    @Test("A time needs the manifests around it, and the newest one")
    func manifestsAround() throws {
        let objects = try (10...20).map {
            StoredObject(
                key: try BackupID(cluster: orders, name: "202001\($0)000000-b").key(of: BackupID.manifestName),
                byteCount: 1, modified: .now)
        }
        let time = try #require(Timestamp("2020-01-14T12:00:00Z"))
        #expect(BackupChoice.manifests(around: time, among: objects) == [3, 4, 5, 6, 10].map { objects[$0] })
    }

    @Test(
        "Only an enabled rule for all former versions under the prefix removes them",
        arguments: [
            ("<Filter></Filter>", "", true), ("<Prefix>a/</Prefix>", "", true),
            ("<Filter><Prefix>b</Prefix></Filter>", "", false),
            ("<Filter><And><Prefix>a</Prefix><Tag></Tag></And></Filter>", "", false),
            ("<Status>Disabled</Status>", "", false),
            ("", "<NewerNoncurrentVersions>1</NewerNoncurrentVersions>", false),
        ])
    func lifecycle(head: String, action: String, isRemoved: Bool) throws {
        let text =
            "<All><Rule>\(head)<Status>Enabled</Status><NoncurrentVersionExpiration>\(action)</NoncurrentVersionExpiration></Rule></All>"
        #expect(VersionPile.isRemoved("a/prod/", by: try XMLReader.read(Array(text.utf8))) == isRemoved)
    }
}
