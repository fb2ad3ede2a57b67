@testable import Inspectors
import Model
import TestSupport
import Testing

@testable import Observers

struct ComparisonPlanTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    /// Three members of a size that agreed some seconds ago.
    private static func seen(mebibytes: Int64 = 2048, age: Int = 600) -> ConsistencyObservation {
        var seen = EarlierComparisonTests.compared()
        (seen.takenAt, seen.comparedAt) = (now, now - .seconds(age))
        for index in seen.members.indices {
            seen.members[index].samples = seen.members[index].samples.map { evidence in
                evidence.map { sample in
                    var sample = sample
                    (sample.dbSizeInUse, sample.version) = (mebibytes << 20, "3.5.30")
                    return sample
                }
            }
            seen.members[index].gauges = gauges(0)
        }
        return seen
    }

    /// The metrics after some compactions, one each 5 minutes and each 100 revisions; the second has just ended.
    private static func gauges(_ compactions: Int64) -> MemberGauges {
        var gauges = MemberGauges()
        (gauges.start, gauges.compactions) = (now - .seconds(86400), compactions)
        guard compactions > 0 else { return gauges }
        gauges.compaction = .init(revision: compactions * 100, end: now - .seconds(300 * (3 - compactions)))
        return gauges
    }

    private func step(
        _ seen: ConsistencyObservation, limit: Duration = HoldRule.standardLimit,
        _ change: (inout ComparisonOrder) -> Void = { _ in }
    ) -> ComparisonPlan.Step {
        var order = ComparisonOrder(isRequested: false)
        change(&order)
        return ComparisonPlan(seen, order, limit: limit, ComparisonBudget()).step
    }

    @Test(
        "Small members hash at each interval; snapshots are rarer with the size",
        arguments: [
            (5, 60, nil), (5, 600, .hashes), (16, 600, .snapshots), (127, 600, .snapshots), (128, 600, nil),
            (640, 5400, nil), (640, 6000, .snapshots), (8192, 21000, nil), (8192, 21600, .snapshots),
        ] as [(Int64, Int, ComparisonSource?)])
    func pace(size: Int64, age: Int, source: ComparisonSource?) {
        #expect(step(Self.seen(mebibytes: size, age: age)) == source.map { .compare($0) } ?? .keep)
    }

    @Test(
        "Backups and kept hashes stand in for a comparison only where the size stretches it",
        arguments: [ComparisonSource.backups, .keptHashes], [16, 640] as [Int64])
    func renewed(source: ComparisonSource, size: Int64) {
        var seen = Self.seen(mebibytes: size, age: 6000)
        var round = seen.rounds[0]
        round.source = source
        for age in [120, 60] { seen.renew(by: round, of: Self.now - .seconds(age)) }
        #expect(seen.comparedAt == Self.now - .seconds(60))
        #expect(step(seen) == (size == 16 ? .compare(.snapshots) : .keep))
    }

    @Test("The cost of the last comparison delays no routine snapshots, and hashes say that they wait")
    func budget() {
        var budget = ComparisonBudget()
        budget.spend(.seconds(10), fastest: .seconds(10), endingAt: Self.now - .seconds(600))
        let steps = [16, 5].map {
            ComparisonPlan(Self.seen(mebibytes: $0), .init(isRequested: false), limit: .milliseconds(100), budget).step
        }
        #expect(steps == [.compare(.snapshots), .wait("the last comparison was too recent for its cost")])
    }

    @Test(
        "A run that was brought forward renews what would be too old at the next one, and nothing else",
        arguments: [(5, 60, .hashes), (640, 5000, nil), (640, 5400, .snapshots)] as [(Int64, Int, ComparisonSource?)])
    func early(size: Int64, age: Int, source: ComparisonSource?) {
        #expect(
            step(Self.seen(mebibytes: size, age: age)) { $0.isEarly = true } == source.map { .compare($0) } ?? .keep)
    }

    @Test("A request gets snapshots, hashes with a higher limit, and nothing from a cluster in trouble")
    func requested() {
        var seen = Self.seen()
        #expect(step(seen) { $0.isRequested = true } == .compare(.snapshots))
        #expect(step(seen, limit: .seconds(31)) { $0.isRequested = true } == .compare(.hashes))
        seen.trouble = "m1 lags"
        #expect(step(seen, limit: .seconds(31)) { $0.isRequested = true } == .wait("m1 lags"))
    }

    @Test("A doubt costs nothing if the metrics show that no member has restarted")
    func doubt() {
        var seen = Self.seen()
        #expect(step(seen) { $0.isDoubted = true } == .keep)
        seen.members[1].gauges = nil
        #expect(step(seen) { $0.isDoubted = true } == .compare(.snapshots))
    }

    @Test("After a start of the controller, an overdue comparison waits for its turn, and a restarted member does not")
    func turn() {
        var seen = Self.seen(mebibytes: 1, age: 100_000)
        #expect(step(seen) { $0.turn = Self.now + .seconds(1) } == .wait("the controller has just started"))
        #expect(step(seen) { $0.turn = Self.now } == .compare(.hashes))
        seen.rounds[0].exclude(1, "it has started")
        #expect(step(seen) { $0.turn = Self.now + .seconds(1) } == .compare(.hashes))
    }

    @Test(
        "A kept hash is asked for only where a member that lacks it cannot compute it",
        arguments: [
            (nil, 3, false, nil), (nil, 3, true, 300), (2, 3, false, 300), (0, 1, false, 100), (1, 3, false, 100),
            (0, 3, false, nil), (3, 3, false, nil),
        ] as [(Int64?, Int64, Bool, Int64?)])
    func keptHashes(before: Int64?, present: Int64, isHashAllowed: Bool, revision: Int64?) {
        var (earlier, seen) = (Self.seen(), Self.seen(age: 1000))
        for index in 0..<3 {
            (earlier.members[index].gauges, seen.members[index].gauges) = (
                before.map(Self.gauges), Self.gauges(present)
            )
        }
        #expect(KeptHashChoice(seen, earlier: earlier, isHashAllowed: isHashAllowed)?.revision == revision)
        seen.members[2].gauges?.start = Self.now
        #expect(KeptHashChoice(seen, earlier: earlier, isHashAllowed: false) == nil)
    }

    @Test(
        "The metrics show a compaction only after its end",
        arguments: [(0, 0, 0, nil), (2, 1, nil, nil), (2, 2, 2, 500)] as [(Int, Int, Int64?, Int64?)])
    func metrics(begun: Int, ended: Int, count: Int64?, revision: Int64?) {
        let gauges = MemberGauges(metrics: Self.page(["\(begun)", "\(ended)", "500", "1.8e+09", "7", "1.7e+09"]))
        #expect(gauges.compactions == count && gauges.compaction?.revision == revision)
        #expect(gauges.keys == 7 && gauges.start == Timestamp(secondsSinceEpoch: 1_700_000_000))
    }

    private static func page(_ values: [String]) -> [UInt8] {
        let names =
            [
                "index_compaction_pause_duration_milliseconds_count", "db_compaction_total_duration_milliseconds_count",
                "compact_revision", "db_compaction_last", "keys_total",
            ].map { "etcd_debugging_mvcc_\($0)" } + ["process_start_time_seconds"]
        return Array(zip(names, values).map { "\($0) \($1)\n" }.joined().utf8)
    }

    @Test("No numbers of members end a comparison, and a large member is never hashed")
    func extremeNumbers() {
        var random = TestSeed.generator()
        let numbers: [Int64] = [0, 1, -1, 1 << 31, 1 << 50, 8_999_999_999, 1 << 62, .max, .min]
        func number() -> Int64 { numbers.randomElement(using: &random) ?? 0 }
        func text() -> String { Int.random(in: 0..<9, using: &random) == 0 ? "NaN" : "\(number())" }
        for _ in 0..<Soak.rounds(100, long: 20000) {
            var seen = Self.seen()
            for index in 0..<3 {
                let count = text()
                seen.members[index].gauges = MemberGauges(
                    metrics: Self.page([count, count, text(), text(), text(), text()]))
                seen.members[index].samples = seen.members[index].samples.map { evidence in
                    evidence.map { sample in
                        var sample = sample
                        (sample.dbSize, sample.dbSizeInUse, sample.revision) = (number(), number(), number())
                        (sample.raftIndex, sample.raftAppliedIndex) = (
                            UInt64(clamping: number()), UInt64(clamping: number())
                        )
                        return sample
                    }
                }
                seen.rounds[0].keys[index] = .answered(number())
            }
            seen.trouble = seen.trouble(lagLimit: 1000)?.state
            _ = (KeptHashChoice(seen, earlier: seen, isHashAllowed: true), HoldRule().objection(to: seen.keyCount))
            #expect(step(seen) != .compare(.hashes) || seen.bytesInUse < 8 << 20)
            #expect(!ConsistencyInspector(thresholds: InspectionThresholds()).inspect(seen).message.isEmpty)
        }
    }
}
