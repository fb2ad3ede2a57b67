import Inspectors
import Model
import Testing

struct KeyCountPaceTests {
    private let start = Timestamp(secondsSinceEpoch: 1_800_000_000)

    private func sample(at revision: Int64, bytes: Int64) -> StatusSample {
        StatusSample(
            clusterID: 1, memberID: 1, version: "3.5.30", leader: 1, raftTerm: 1, raftIndex: 1, raftAppliedIndex: 1,
            revision: revision, dbSize: bytes, dbSizeInUse: bytes, isLearner: false)
    }

    /// Probes every 10 seconds at these revisions: "r" is a Range, "g" the gauge, and "." no request.
    private func probe(_ revisions: [Int64], keys: Int64?, bytes: Int64) -> (ways: String, count: KeyCount?) {
        var (pace, ways) = (KeyCountPace(), "")
        for (index, revision) in revisions.enumerated() {
            let now = start + .seconds(10 * index)
            let status = sample(at: revision, bytes: bytes)
            let way = pace.way(after: status, common: revision, holdLimit: HoldRule.standardLimit, at: now)
            ways += way == nil ? "." : way == .gauge ? "g" : "r"
            guard let way else { continue }
            pace.take(keys.map { KeyCount($0, at: way == .gauge ? nil : revision, time: now) }, after: status)
        }
        return (ways, pace.count)
    }

    @Test(
        "Keys are counted within a minute of writes, never while idle, and by a Range only if they are known to be few",
        arguments: [
            ([1, 1, 1, 1, 1, 1], 10, 1 << 10, "r....."), ([1, 2, 3, 4, 5, 6], 10, 1 << 10, "r...r."),
            ([1, 2, 2, 2, 2, 2], 10, 1 << 10, "r.r..."), ([1, 2, 3, 4, 5, 6], 10, 1 << 30, "g...r."),
            ([1, 2, 2, 2, 2, 2], 30_000, 1 << 30, "g...g."), ([1, 1, 1, 1, 1, 1], nil, 1 << 10, "r...r."),
        ] as [([Int64], Int64?, Int64, String)])
    func ways(revisions: [Int64], keys: Int64?, bytes: Int64, expected: String) {
        #expect(probe(revisions, keys: keys, bytes: bytes).ways == expected)
    }

    @Test(
        "A member joins the count of others, unless it is idle, has that count already, or has many keys",
        arguments: [(5, 9, 10, true), (5, 5, 10, false), (8, 9, 10, false), (5, 9, 30_000, false)]
            as [(Int64, Int64, Int64, Bool)])
    func joining(counted: Int64, revision: Int64, keys: Int64, joins: Bool) {
        var pace = KeyCountPace()
        pace.take(KeyCount(keys, at: counted, time: start), after: sample(at: counted, bytes: 1 << 30))
        let way = pace.way(joining: 8, after: sample(at: revision, bytes: 1 << 30), holdLimit: HoldRule.standardLimit)
        let expected: KeyCountPace.Way? = joins ? .range(8) : nil
        #expect(way == expected)
    }

    @Test("The gauge is never exact: an idle member with few keys gets one Range after it")
    func gauge() {
        let (few, many) = (probe([5, 5, 5], keys: 9, bytes: 1 << 30), probe([5, 5, 5], keys: 30_000, bytes: 1 << 30))
        #expect(few.ways == "gr." && few.count == KeyCount(9, at: 5, time: start + .seconds(20)))
        #expect(many.ways == "g.." && many.count == KeyCount(30_000, at: nil, time: start + .seconds(20)))
        #expect(probe([5, 6], keys: 9, bytes: 1 << 30).count == KeyCount(9, at: nil, time: start))
    }
}
