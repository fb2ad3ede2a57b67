import Etcd
import Inspectors
import Model
import TestSupport
import Testing

@testable import Observers

/// Real pages of etcd, of which `Tests/Fixtures/Scrapes` has the series that matter.
struct MetricsReaderTests {
    private static let folder = "\(Project.root)/Tests/Fixtures/Scrapes"
    private static let versions = ["3.4.23", "3.5.26", "3.6.10"]

    private static func page(_ name: String) throws -> [UInt8] { try readFile("\(folder)/\(name).txt") }

    @Test("The numbers of a real page", arguments: versions)
    func real(_ version: String) throws {
        let trips = "etcd_network_peer_round_trip_time_seconds_count"
        let series = [
            MetricSeries("etcd_server_has_leader"), MetricSeries("etcd_server_quota_backend_bytes"),
            MetricSeries("etcd_disk_wal_fsync_duration_seconds_bucket", ["le": ["8.192"]]),
            MetricSeries("etcd_disk_wal_fsync_duration_seconds_count"), MetricSeries(trips),
            MetricSeries("etcd_server_no_such_series"),
        ]
        let reading = MetricsReader(MetricSelection(series)).read(try Self.page("\(version)-3-leader"))
        #expect(reading[series[0]] == 1)
        #expect(reading[series[1]] == 2_147_483_648)
        let samples = try #require(reading[series[3]])
        #expect(samples > 10 && reading[series[2]] == samples)
        // The sum over all peers.
        #expect(try #require(reading[series[4]]) >= 4)
        #expect(reading[series[5]] == nil)
    }

    @Test("Only the round trips to the named peers count, so that a distant learner does not")
    func peers() {
        let name = "etcd_network_peer_round_trip_time_seconds_count"
        let page = Array("\(name){To=\"a1\"} 2\n\(name){To=\"b2\"} 30\nother{To=\"b2\"} 5\n".utf8)
        let series = [MetricSeries(name), MetricSeries("other")]
        let reader = MetricsReader(MetricSelection(series))
        let cases: [([MemberID]?, [Double?])] = [(nil, [32, 5]), ([0xa1, 0xc3], [2, 5]), ([], [nil, 5])]
        for (peers, expected) in cases { #expect(series.map { reader.read(page, peers: peers)[$0] } == expected) }
    }

    @Test("Labels select samples, whatever their order and content")
    func labels() {
        let page = """
            # HELP a{b="c"} 1
            a{x="1",y="p"} 1
            a{y="q",x="1"} 2
            a{x="2",y="p"} 4
            a{x="a \\"q\\", y=",y="q"} 8
            ab{x="1"} 16
            a{x="1",y="p"} NaN
            b 1.5e+06
            c -1
            d{x="1"} 0
            e{x="1"} 0
            """
        let series = [
            MetricSeries("a", ["x": ["1"]]), MetricSeries("a", ["y": ["q"]]), MetricSeries("a", ["x": ["1", "2"]]),
            MetricSeries("b"), MetricSeries("c"), MetricSeries("d", ["x": ["1"]]), MetricSeries("a", ["z": ["1"]]),
            MetricSeries("e", ["x": ["2"]]),
        ]
        let reading = MetricsReader(MetricSelection(series)).read(Array(page.utf8))
        #expect(series.map { reading[$0] } == [3, 10, 7, 1_500_000, -1, 0, nil, nil])
        #expect(MetricsReader(MetricSelection(series)).read([])[series[0]] == nil)
        #expect(MetricsReader(MetricSelection(series)).read(Array("a{x=\"1".utf8))[series[0]] == nil)
    }

    @Test("The checkup finds no trouble in the figures of healthy members", arguments: versions)
    func silence(_ version: String) throws {
        for page in ["1-loaded", "3-leader", "3-leader-peerdown"] {
            var member = CheckupMember(name: "m1", id: 1, endpoint: "http://127.0.0.1:1", isLearner: false)
            member.metrics = .answered(
                MetricsReader(CheckCatalogue.selection).read(try Self.page("\(version)-\(page)")))
            var memory = CheckupMemory()
            let judgement = CheckupInspector().inspect(
                CheckupEvidence(CheckupObservation(takenAt: .now, members: [member])), &memory, isRequested: true)
            #expect(judgement.findings.isEmpty, "\(page): \(judgement.findings)")
            #expect(judgement.checks.contains { $0.name == "latency" && $0.verdict == .healthy })
        }
    }

    @Test("The command line and the progress of the members")
    func process() throws {
        let page = """
            {"cmdline": ["etcd","--name=a"],
            "raft.status": {"id":"1f","term":2,"progress":{"1f":{"match":12,"next":13},"2e":{"match":9,"next":10}}}}
            """
        let report = try #require(CheckupObserver.process(page).answer)
        #expect(report == ProcessReport(arguments: ["etcd", "--name=a"], progress: [0x1f: 12, 0x2e: 9]))
        #expect(CheckupObserver.process("not found").answer == nil)
    }
}
