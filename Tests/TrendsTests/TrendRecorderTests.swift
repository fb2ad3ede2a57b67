import Inspectors
import Model
import Store
import System
import Telemetry
import TestSupport
import Testing

@testable import Trends

/// Recording, storing and reading trends, with a clock of the test.
@Suite(.timeLimit(.minutes(10)))
struct TrendRecorderTests {
    /// The beginning of an hour.
    private static let start = Timestamp(secondsSinceEpoch: 1_800_000_000)

    private let directory: TemporaryDirectory
    private let cluster: EtcdCluster
    private var root: String { directory.file("trends") }
    private var path: String { root + "/default_orders_one" }

    init() throws {
        directory = try TemporaryDirectory("trends", holdsMembers: false)
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        cluster.metadata.uid = "one"
        self.cluster = cluster
    }

    private static func time(_ minute: Int, _ second: Int = 0) -> Timestamp { start + .seconds(minute * 60 + second) }

    /// A recorder as after a start of the controller.
    private func started(at minute: Int = 0, others: @escaping TrendRecorder.Others = { _, _ in [] }) -> TrendRecorder {
        let recorder = TrendRecorder(in: root, logger: .silent, others: others)
        recorder.note(cluster, at: Self.time(minute))
        return recorder
    }

    private func probe(_ recorder: TrendRecorder, at time: Timestamp, size: Int64, term: UInt64 = 2) {
        var member = MemberHealth(name: "m", id: 1, endpoint: "", isLearner: false)
        let status = StatusSample(
            clusterID: 7, memberID: 1, version: "3.5.33", leader: 1, raftTerm: term, raftIndex: 9, raftAppliedIndex: 9,
            revision: 5, dbSize: size, dbSizeInUse: size, isLearner: false)
        (member.status, member.linearizableRead) = (.answered(Timed(status, .zero)), .answered(.milliseconds(size)))
        recorder.record(HealthObservation(takenAt: time, members: [member]), of: "default/orders", begunAt: time)
    }

    private func read(_ recorder: TrendRecorder, minutes: Int, step: Int = 1, at minute: Int) async -> ClusterTrends {
        await recorder.read(
            cluster, TrendQuery(last: .seconds(minutes * 60), step: .seconds(step * 60)), at: Self.time(minute, 59))
    }

    @Test("The running minute shows at once, a kill loses only that minute, and gaps stay unknown")
    func kill() async {
        let first = started()
        probe(first, at: Self.time(0, 5), size: 10)
        probe(first, at: Self.time(0, 6), size: 30, term: 3)
        probe(first, at: Self.time(1, 5), size: 20, term: 3)
        let before = await read(first, minutes: 3, at: 1)
        #expect(
            before[.size] == [nil, 30, 20] && before[.elections] == [nil, 1, 0] && before[.keys] == [nil, nil, nil])
        #expect(before[.latency] == [nil, 0.02, 0.02] && before.start == Self.time(-1))
        await first.store(except: Self.time(1).secondsSinceEpoch / 60)
        #expect(await read(first, minutes: 3, at: 1) == before)

        let second = started(at: 3)
        probe(second, at: Self.time(3), size: 40)
        #expect(await read(second, minutes: 4, at: 3)[.size] == [30, nil, nil, 40])
        // A stop stores the running minute, and the next start adds to it.
        await second.store(except: nil)
        let third = started(at: 3)
        probe(third, at: Self.time(3, 30), size: 35)
        #expect(await read(third, minutes: 4, step: 2, at: 3)[.size] == [30, 40])
    }

    @Test("Minutes stay for a day and hours for a month, in at most 100 KiB")
    func rings() async throws {
        let recorder = started()
        // The hours 20 and 716 have the places of the hour 740 in the two rings.
        let hours: [Int] = [0, 20, 29, 30, 400] + Array(716..<740) + Array(741..<750)
        for hour in hours {
            for minute in [10, 59] { probe(recorder, at: Self.time(hour * 60 + minute), size: Int64(hour + minute)) }
            await recorder.store(except: nil)
        }
        let month = await read(started(), minutes: 720 * 60, at: 750 * 60 - 1)
        var sizes: [Double?] = Array(repeating: nil, count: 720)
        for hour in hours where hour >= 30 { sizes[hour - 30] = Double(hour + 59) }
        #expect(month[.size] == sizes)
        let latency: Double = try #require(month.points(of: .latency).first).value
        #expect(month.step == .seconds(3600) && abs(latency - 0.0645) < 0.0001)
        let day = await read(recorder, minutes: 1440, at: 750 * 60 - 1)
        #expect(day.points(of: .size).count == 46 && day[.size].last == 808)
        #expect(await read(recorder, minutes: 1440, at: 800 * 60).points(of: .size).isEmpty)
        #expect(try #require(File.size(path)) <= 100 << 10)
    }

    @Test("A damaged row is a gap; a damaged or later file is set aside, and recording continues")
    func damage() async throws {
        let recorder = started()
        for minute in 0..<2 { probe(recorder, at: Self.time(minute), size: 10) }
        await recorder.store(except: nil)
        let whole = try #require(try File.read(path))
        var torn = whole
        torn[TrendFormat.minutes.place(of: Self.start.secondsSinceEpoch / 60) + 1] ^= 1
        try File.replace(path, with: torn)
        #expect(await read(recorder, minutes: 2, at: 1)[.size] == [nil, 10])
        try File.replace(path, with: Array(whole.dropLast(3)))
        #expect(await read(recorder, minutes: 2, at: 1)[.size] == [10, nil])

        var later = whole
        later[7] = 2
        for bytes in [later, Array("not a file of trends".utf8)] {
            try File.replace(path, with: bytes)
            probe(recorder, at: Self.time(5), size: 20)
            let trends = await read(recorder, minutes: 6, at: 5)
            #expect(trends.points(of: .size).map(\.value) == [20] && trends.message.contains("damaged"))
            await recorder.store(except: nil)
            #expect(try File.read(path + ".damaged") == bytes)
            let next = await read(started(), minutes: 6, at: 5)
            #expect(next.points(of: .size).map(\.value) == [20] && next.message.isEmpty)
        }
        await recorder.forget("orders", in: "default", uid: "one")
        #expect(try File.names(in: root) == [])
    }

    @Test("A failure to store is reported to readers, and ends with its cause")
    func failure() async throws {
        try File.replace(root, with: [])
        let recorder = started()
        probe(recorder, at: Self.time(0), size: 10)
        await recorder.store(except: nil)
        #expect(await read(recorder, minutes: 2, at: 0).message.contains("cannot store"))
        try File.removeTree(root)
        probe(recorder, at: Self.time(1), size: 20)
        await recorder.store(except: nil)
        let trends = await read(recorder, minutes: 2, at: 1)
        #expect(trends[.size] == [nil, 20] && trends.message.isEmpty)
    }

    @Test("A new cluster with the same name gets nothing of the former one, whose file the sweeper deletes")
    func identity() async throws {
        let store = try await RecordStore.open(StoreOptions(directory: directory.file("store")))
        var blank = cluster
        (blank.metadata.uid, blank.spec.version) = ("", "3.5.30")
        let successor = try await store.create(blank)
        let recorder = started()
        probe(recorder, at: Self.time(0), size: 10)
        await recorder.store(except: nil)
        recorder.note(successor, at: Self.time(2))
        probe(recorder, at: Self.time(1), size: 20)
        probe(recorder, at: Self.time(2), size: 30)
        await recorder.store(except: nil)
        try await TrendSweeper(recorder, store: store, logger: .silent).sweep()
        #expect(try File.names(in: root) == ["default_orders_\(successor.metadata.uid)"])
        await recorder.forget("orders", in: "default", uid: "one")
        probe(recorder, at: Self.time(3), size: 40)
        let trends = await recorder.read(successor, TrendQuery(last: .seconds(240)), at: Self.time(3))
        #expect(trends[.size] == [nil, nil, 30, 40])
        await store.close()
    }

    @Test("The steps of one change are one mark, also across a restart")
    func marks() async {
        var changing = cluster
        for (minute, member, cause) in [(0, "a", .version), (1, "b", .version), (2, "b", .repair), (9, "c", .version)]
            as [(Int, String, ClusterAction.Cause)]
        {
            let recorder = started(at: minute)
            changing.status.action = ClusterAction(.restart, member, for: cause, because: "why")
            changing.status.action?.startTime = Self.time(minute)
            recorder.note(changing, at: Self.time(minute, 20))
            await recorder.store(except: nil)
        }
        let trends = await read(started(), minutes: 60, at: 10)
        #expect(trends.marks.map(\.cause) == ["Version", "Repair", "Version"])
        #expect(trends.marks.first == TrendMark("Version", "Restart a: why", at: Self.start, until: Self.time(1, 20)))
        #expect((0..<4).map { trends.isMarked(Self.time($0)) } == [true, true, true, false])
        #expect(await read(started(), minutes: 5, at: 10).marks.count == 1)
    }

    @Test("Other controllers fill the time in which they led, and are not asked about this one's own time")
    func others() async {
        let recorder = started(at: 2) { names, _ in
            var trends = ClusterTrends(start: Self.time(1), step: .seconds(60), [.size: [5, 50, nil, 7]])
            (trends.namespace, trends.cluster, trends.message) = ("default", "orders", names.joined())
            return [trends]
        }
        for minute in 2...3 { probe(recorder, at: Self.time(minute), size: 10) }
        let trends = await read(recorder, minutes: 4, at: 3)
        #expect(trends[.size] == [nil, 5, 50, 10] && trends.message == "default/orders")
        #expect(await read(recorder, minutes: 2, at: 3)[.size] == [10, 10])
        let query = TrendQuery(last: .seconds(240))
        #expect(await recorder.read([cluster.metadata], query, isOwn: true, at: Self.time(3)).map(\.message) == [""])
    }
}
