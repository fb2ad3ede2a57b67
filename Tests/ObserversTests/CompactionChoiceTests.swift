import Model
import Testing

@testable import Observers

struct CompactionChoiceTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_795_237_200)

    private static func ago(_ seconds: Int) -> Timestamp { now - .seconds(seconds) }

    private static func finished(_ revision: Int64, ago seconds: Int) -> MemberCompaction {
        .finished(revision: revision, end: ago(seconds))
    }

    /// The choice for a cluster that was last compared at revision 500.
    private static func choice(
        _ compactions: MemberCompaction..., comparedAgo: Int = 600, pending: Int64? = nil, interval: Int = 600
    ) -> CompactionChoice {
        var observation = ConsistencyObservation(
            takenAt: now, members: [], rounds: [ComparisonRound(revision: 500, keys: [], hashes: [])],
            comparedAt: ago(comparedAgo))
        observation.pendingRevision = pending
        return CompactionChoice(compactions, observation, interval: .seconds(interval))
    }

    @Test("Hashes of a new compaction are compared, and are as old as the first of them")
    func fresh() {
        let choice = Self.choice(Self.finished(500, ago: 100), Self.finished(500, ago: 120))
        #expect(choice == .compare(revision: 500, time: Self.ago(120)))
        #expect(Self.choice(Self.finished(700, ago: -3), pending: 700) == .compare(revision: 700, time: Self.now))
    }

    @Test("The first comparison gets new hashes")
    func first() {
        let observation = ConsistencyObservation(takenAt: Self.now, members: [])
        #expect(CompactionChoice([Self.finished(500, ago: 1)], observation, interval: .seconds(600)) == .hash)
    }

    @Test(
        "Hashes prove nothing if they are old, no newer than the last comparison, or from the future",
        arguments: [(600, 700, 600), (300, 300, 600), (300, 100, 600), (-3600, 600, 600), (1800, 86_400, 86_400)])
    func old(age: Int, comparedAgo: Int, interval: Int) {
        #expect(Self.choice(Self.finished(900, ago: age), comparedAgo: comparedAgo, interval: interval) == .hash)
    }

    @Test(
        "A running compaction is awaited for a quarter of the interval, and never until the last comparison expires",
        arguments: [.running, finished(400, ago: 300)])
    func unfinished(other: MemberCompaction) {
        let done = Self.finished(500, ago: 1)
        #expect(Self.choice(done, other, comparedAgo: 749) == .wait)
        #expect(Self.choice(done, other, comparedAgo: 750) == .hash)
        #expect(Self.choice(done, other, comparedAgo: 3600, interval: 3600) == .hash)
    }

    @Test("A compaction must reach all that was written before the last comparison")
    func reach() {
        #expect(Self.choice(Self.finished(499, ago: 10)) == .hash)
        #expect(Self.choice(Self.finished(699, ago: 10), comparedAgo: 749, pending: 700) == .wait)
        #expect(Self.choice(Self.finished(699, ago: 10), comparedAgo: 750, pending: 700) == .hash)
    }

    @Test(
        "The metrics show whether a compaction has finished",
        arguments: [(0, 0, nil), (2, 1, .running), (2, 2, finished(500, ago: 0))] as [(Int, Int, MemberCompaction?)])
    func metrics(begun: Int, ended: Int, expected: MemberCompaction?) {
        let page = """
            etcd_debugging_mvcc_compact_revision 500
            etcd_debugging_mvcc_db_compaction_last 1.7952372e+09
            etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count \(ended)
            etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_count \(begun)

            """
        #expect(MemberCompaction(metrics: Array(page.utf8)) == expected)
        #expect(MemberCompaction(metrics: Array(page.utf8.dropFirst(45))) == nil)
    }
}
