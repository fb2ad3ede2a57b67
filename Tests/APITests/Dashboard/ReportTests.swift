import API
import Model
import Report
import Store
import TestSupport
import Testing
import Transport

/// The status of the fleet over the API.
@Suite(.timeLimit(.minutes(10)))
struct ReportTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    /// A cluster whose members were observed a while ago.
    private static func cluster(_ name: String, in namespace: String = "default", seen age: Duration) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: name, namespace: namespace)
        cluster.spec.version = "3.4.23"
        cluster.status.phase = .running
        cluster.status.observedTime = now - age
        return cluster
    }

    private static func api(_ clusters: [EtcdCluster]) async throws -> APIFixture {
        let api = try await APIFixture { $0.now = { now } }
        #expect(try await api.call("POST", "/api/v1/namespaces", ["metadata": ["name": "other"]]).status == 201)
        for cluster in clusters {
            var stored = try await api.store.create(cluster)
            stored.status = cluster.status
            try await api.store.updateStatus(stored)
        }
        return api
    }

    @Test("The API serves the report that the command line builds from the same records")
    func same() async throws {
        let api = try await Self.api([
            Self.cluster("fresh", seen: .seconds(5)), Self.cluster("stale", seen: .seconds(600)),
        ])
        let answer = try await api.call("GET", "/report")
        let records = FleetRecords.ofFleet(
            clusters: try await api.store.list(EtcdCluster.self),
            inspections: try await api.store.list(EtcdInspection.self), backups: [], migrations: [], findings: [])
        #expect(answer.status == 200)
        #expect(answer.json == records.report(at: Self.now).encoded)
        let states = answer.json["clusters"]?.array?.map { $0["phase"]?.string }
        #expect(states?.contains("Unknown") == true && states?.contains("Running") == true)
    }

    @Test("A cluster whose record cannot be read is in the report as unknown, and hides no other one")
    func unreadable() async throws {
        let api = try await Self.api([Self.cluster("good", seen: .zero)])
        let wrong = Sample.cluster("odd", ["metadata": ["namespace": "default"], "spec": ["size": "large"]])
        _ = try await api.store.create(wrong, kind: EtcdCluster.kind)
        let clusters = try await api.call("GET", "/report").json["clusters"]?.array ?? []
        #expect(clusters.contains { $0["name"] == "good" })
        let odd = try #require(clusters.first { $0["name"] == "odd" })
        #expect(odd["state"] == "Unknown" && odd["message"]?.string?.contains("spec.size") == true)
    }

    @Test("A report has only the namespaces that the user may list")
    func namespaces() async throws {
        let api = try await Self.api([
            Self.cluster("mine", seen: .zero), Self.cluster("theirs", in: "other", seen: .zero),
        ])
        let token = try await api.makeToken("t", user: "lars", role: "viewer", namespaces: ["default"])
        func names(_ path: String) async throws -> [String?] {
            // A list without elements is left out.
            (try await api.call("GET", path, token: token).json["clusters"]?.array ?? []).map { $0["name"]?.string }
        }
        #expect(try await names("/report") == ["mine"])
        #expect(try await names("/report?cluster=theirs") == [])
        #expect(try await api.call("GET", "/report?namespace=other", token: token).status == 403)
        let stranger = try await api.makeToken("n", user: "stranger")
        #expect(try await api.call("GET", "/report", token: stranger).status == 403)
    }

    @Test(
        "Reports that take long are made less often, but always before a page calls the controller silent",
        arguments: [(0, 1000), (40, 1000), (100, 2000), (5000, 3000)])
    func pace(work: Int, pause: Int) {
        #expect(ReportPace.pause(after: .milliseconds(work)) == .milliseconds(pause))
    }

    @Test("A watched report sends a cluster again only after a change, and names removed ones")
    func feed() throws {
        func report(_ clusters: [EtcdCluster], after seconds: Int64) -> StatusReport {
            ReportBuilder(at: Self.now + .seconds(seconds)).report(clusters, inspections: [], backups: [])
        }
        func names(_ line: Value) -> [String?] {
            (line[path: "report", "clusters"]?.array ?? []).map { $0["name"]?.string }
        }
        let one = Self.cluster("one", seen: .zero)
        var two = Self.cluster("two", seen: .zero)
        var feed = ReportFeed()
        let first = feed.next(report([one, two], after: 0))
        #expect(first["type"] == "REPORT" && names(first) == ["one", "two"])
        #expect(names(feed.next(report([one, two], after: 1))).isEmpty)
        two.status.phase = .quorumLost
        #expect(names(feed.next(report([one, two], after: 2))) == ["two"])
        let last = feed.next(report([one], after: 3))
        #expect(names(last).isEmpty && last["removed"] == ["default/two"])
        // A returned cluster has another number. Times alone are sent without the clusters.
        #expect(names(feed.next(report([one, two], after: 4))) == ["two"])
        let seen = Self.now + .seconds(5)
        let isNew = [one, two].map { cluster in
            var cluster = cluster
            cluster.status.observedTime = seen
            return cluster
        }
        let times = feed.next(report(isNew, after: 5))
        #expect(names(times).isEmpty)
        #expect(
            times["times"] == [
                "observedTime": .object([seen.description: [2, 0]]), "recoverableTo": [:], "keptUntil": [:],
            ])
    }

    @Test("The first line has the most urgent clusters if a page asks for some, and the second line the others")
    func firstClusters() throws {
        var clusters = (0..<6).map { Self.cluster("ok-\($0)", seen: .zero) }
        func add(_ name: String, _ phase: ClusterPhase, for age: Int64) {
            var cluster = Self.cluster(name, seen: .zero)
            cluster.status.phase = phase
            cluster.status.conditions.set(
                Condition(.ready, .false, reason: "Test", message: name), at: Self.now - .seconds(age),
                generation: nil)
            clusters.append(cluster)
        }
        add("a-degraded", .degraded, for: 900)
        add("b-failed", .failed, for: 60)
        add("c-failed", .failed, for: 600)
        add("d-lost", .quorumLost, for: 10)
        let report = ReportBuilder(at: Self.now).report(clusters, inspections: [], backups: [])
        func names(_ line: Value) -> [String] {
            (line[path: "report", "clusters"]?.array ?? []).compactMap { $0["name"]?.string }
        }
        var feed = ReportFeed(first: 2)
        let first = feed.next(report)
        #expect(names(first) == ["c-failed", "d-lost"])
        #expect(first[path: "report", "summary", "clusters"] == 10)
        #expect(feed.lacks(report))
        let second = feed.next(report)
        #expect(
            second["type"] == "CHANGES" && Set(names(second)).count == 8 && second["removed"]?.array?.isEmpty == true)
        #expect(!feed.lacks(report))
        var whole = ReportFeed(first: 100)
        #expect(names(whole.next(report)).count == 10 && !whole.lacks(report))
    }
}
