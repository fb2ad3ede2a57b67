import Model
import Testing

@testable import Observers

struct CompactionChoiceTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_795_237_200)

    private static func ago(_ seconds: Int) -> Timestamp { now - .seconds(seconds) }

    private static func finished(_ revision: Int64, ago seconds: Int) -> MemberCompaction {
        .finished(revision: revision, end: ago(seconds))
    }

    /// The choice for a cluster at revision 900, with the default interval.
    private static func choice(
        _ compactions: [MemberCompaction], comparedAgo: Int? = 600, pending: PendingWrites? = nil
    ) -> CompactionChoice {
        var observation = ConsistencyObservation(
            takenAt: now, members: [],
            brackets: [RevisionBracket(before: .answered(900), members: [], after: .answered(900))],
            comparedAt: comparedAgo.map(ago))
        observation.pendingWrites = pending
        return CompactionChoice(compactions, observation, interval: .seconds(600))
    }

    @Test("Hashes of a new compaction are compared, and are as old as the first of them")
    func fresh() {
        let expected = CompactionChoice.compare(
            revision: 500, time: Self.ago(120), pending: PendingWrites(revision: 900, since: Self.now))
        let compactions = [Self.finished(500, ago: 100), Self.finished(500, ago: 120)]
        #expect(Self.choice(compactions) == expected)
        #expect(Self.choice(compactions, comparedAgo: nil) == expected)
    }

    @Test(
        "Hashes that are older than the interval, or no newer than the last comparison, prove nothing",
        arguments: [(600, nil), (601, 700), (300, 300), (300, 100)] as [(Int, Int?)])
    func old(age: Int, comparedAgo: Int?) {
        #expect(Self.choice([Self.finished(500, ago: age)], comparedAgo: comparedAgo) == .hash)
    }

    @Test(
        "A running compaction is awaited, but only while the last comparison is recent",
        arguments: [
            [finished(500, ago: 1), .running], [finished(500, ago: 1), finished(400, ago: 300)],
            [finished(500, ago: -3600)],
        ])
    func unfinished(compactions: [MemberCompaction]) {
        #expect(Self.choice(compactions, comparedAgo: 899) == .wait)
        #expect(Self.choice(compactions, comparedAgo: 900) == .hash)
        #expect(Self.choice(compactions, comparedAgo: nil) == .hash)
    }

    @Test("Writes that compactions do not reach are hashed after one and a half intervals")
    func pendingWrites() {
        func choice(_ revision: Int64, since seconds: Int) -> CompactionChoice {
            Self.choice(
                [Self.finished(500, ago: 10)], pending: PendingWrites(revision: revision, since: Self.ago(seconds)))
        }
        func compared(_ revision: Int64, since seconds: Int) -> CompactionChoice {
            .compare(
                revision: 500, time: Self.ago(10), pending: PendingWrites(revision: revision, since: Self.ago(seconds)))
        }
        #expect(choice(500, since: 2000) == compared(900, since: 0))
        #expect(choice(501, since: 899) == compared(501, since: 899))
        #expect(choice(501, since: 900) == .hash)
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
