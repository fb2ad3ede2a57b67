import Etcd
import Model
import TestSupport
import Testing
import Transport

@testable import Observers

@Suite(.timeLimit(.minutes(10)))
struct MemberFinderTests {
    @Test("Replaced TLS settings or a deleted cluster leave no open connections")
    func rotation() async throws {
        try await withRealEtcd(members: 3) { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            let finder = MemberFinder(engine: engine)
            var target = ClusterTarget(endpoints: etcd.endpoints)
            for round in 0..<3 {
                // For plain URLs TLS options only change which connections belong to the record.
                target.tls = TLSOptions(serverName: "round-\(round)")
                let found = await finder.members(of: target, named: "test", timeout: .seconds(10))
                #expect(found.members.count == 3 && found.problem == nil)
                #expect(finder.clientCount == 3)
            }
            // Work that began before a change opens a former connection again.
            for name in ["round-0", "round-1", "never-listed"] {
                var former = target
                former.tls = TLSOptions(serverName: name)
                _ = try finder.client(for: etcd.endpoints[0], of: former)
            }
            finder.refresh("test")
            _ = await finder.members(of: target, named: "test", timeout: .seconds(10))
            #expect(finder.clientCount == 3)
            finder.forget("test")
            #expect(finder.clientCount == 0)
        }
    }

    @Test("The next probe shows a change of the members, and writes of keys cause no further member list")
    func changedByHand() async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            let finder = MemberFinder(engine: engine, listLifetime: .seconds(3600))
            let observer = HealthObserver(finder: finder)
            func learners() async -> [MemberID] {
                await observer.observe(ClusterTarget(endpoints: etcd.endpoints), named: "test", timeout: .seconds(60))
                    .members.filter(\.isLearner).compactMap(\.id)
            }
            #expect(await learners().isEmpty)
            try await etcd.etcdctl("put", "a", "1")
            let health = await observer.observe(
                ClusterTarget(endpoints: etcd.endpoints), named: "other", timeout: .seconds(60))
            #expect(!finder.note(try #require(LogCourse(of: health.members)), named: "test"))
            let url = "http://127.0.0.1:\(try FreePort.next())"
            try await etcd.etcdctl("member", "add", "new", "--learner", "--peer-urls", url)
            let added = try #require(await learners().first)
            try await etcd.etcdctl("member", "remove", added.text)
            #expect(await learners().isEmpty)
        }
    }

    @Test("A record that learns the ID of its cluster keeps its connection")
    func learntID() async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            let finder = MemberFinder(engine: engine)
            var target = ClusterTarget(endpoints: etcd.endpoints)
            for _ in 0..<2 {
                let found = await finder.members(of: target, named: "test", timeout: .seconds(20))
                target.expectedClusterID = found.clusterID
                _ = try await #require(found.members.first?.client).status()
            }
            #expect(target.expectedClusterID != nil && finder.clientCount == 1)
            #expect(engine.statistics.connectionsOpened == 1)
        }
    }

    @Test("A cluster whose endpoints have all left is found at its last members, unless another cluster is there now")
    func lastMembers() async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            let finder = MemberFinder(engine: engine)
            let first = await finder.members(
                of: ClusterTarget(endpoints: etcd.endpoints), named: "first", timeout: .seconds(20))
            let id = try #require(first.clusterID)
            var target = ClusterTarget(endpoints: ["http://127.0.0.1:\(try FreePort.next())"])
            (target.expectedClusterID, target.lastMembers) = (id, [.init(name: "last", endpoint: etcd.endpoints[0])])
            let found = await finder.members(of: target, named: "test", timeout: .seconds(20))
            #expect(found.members.map(\.id) == first.members.map(\.id) && found.problem == nil)
            #expect(found.areEndpointsOutdated && !first.areEndpointsOutdated)

            target.expectedClusterID = ClusterID(id.rawValue ^ 1)
            let other = await finder.members(of: target, named: "test", timeout: .seconds(20))
            #expect(other.clusterID == nil && other.problem != nil && other.members.map(\.name) == ["last"])
        }
    }

    @Test("A grpc-proxy as the only endpoint is named as the cause")
    func proxy() async throws {
        try await withRealEtcd { etcd in
            let port = try FreePort.next()
            let proxy = try await ChildProcess.start(
                "\(RealEtcd.Version.v3_4.directory ?? "/usr/bin")/etcd",
                [
                    "grpc-proxy", "start", "--endpoints", etcd.endpoints[0], "--listen-addr", "127.0.0.1:\(port)",
                    "--data-dir", "\(etcd.scratchDirectory)/proxy",
                ])
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            let finder = MemberFinder(engine: engine)
            let target = ClusterTarget(endpoints: ["http://127.0.0.1:\(port)"])
            try await eventually("the proxy is named") {
                finder.refresh("test")
                let found = await finder.members(of: target, named: "test", timeout: .seconds(2))
                return found.problem?.description.contains("is an etcd grpc-proxy") == true
            }
            try await proxy.end()
        }
    }

    @Test("A member known in advance that the cluster does not list was removed")
    func removed() async throws {
        try await withRealEtcd { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            let finder = MemberFinder(engine: engine)
            let known = [("m0", etcd.endpoints[0]), ("m1", "http://127.0.0.1:\(try FreePort.next())")]
            let target = ClusterTarget(
                endpoints: [], knownMembers: known.map { ClusterTarget.KnownMember(name: $0.0, endpoint: $0.1) })
            let found = await finder.members(of: target, named: "test", timeout: .seconds(5))
            #expect(found.members.map(\.name) == ["m0"])
            #expect(found.removed == ["m1"])
            // Before the cluster answers, all of them count.
            try await etcd.kill(0)
            let silent = await finder.members(of: target, named: "new", timeout: .seconds(5))
            #expect(silent.members.map(\.name) == ["m0", "m1"])
            #expect(silent.removed.isEmpty)
        }
    }

    @Test("With endpoints of two clusters, the record's own is found in any order, and the other one is reported")
    func twoClusters() async throws {
        try await withRealEtcd { own in
            try await withRealEtcd { foreign in
                let engine = HTTPEngine(name: "test")
                defer { engine.shutdown() }
                let finder = MemberFinder(engine: engine)
                var target = ClusterTarget(endpoints: [foreign.endpoints[0], own.endpoints[0]])
                let undecided = await finder.members(of: target, named: "test", timeout: .seconds(5))
                #expect(undecided.members.map(\.endpoint).sorted() == target.endpoints.sorted())
                #expect(undecided.strangers.map(\.endpoint).sorted() == target.endpoints.sorted())
                target.expectedClusterID = try #require(
                    undecided.strangers.first { $0.endpoint == own.endpoints[0] }?.clusterID)
                for _ in 0..<20 {
                    let found = await finder.members(of: target, named: "test", timeout: .seconds(5))
                    #expect(found.members.map(\.endpoint) == own.endpoints)
                    #expect(found.strangers.map(\.endpoint) == foreign.endpoints)
                }
                // If the record's cluster does not answer, the other one never replaces it.
                own.pause(0)
                defer { own.resume(0) }
                for name in ["test", "new"] {
                    let start = ContinuousClock.now
                    let silent = await finder.members(of: target, named: name, timeout: .seconds(1))
                    #expect(silent.members.map(\.endpoint) == own.endpoints)
                    #expect(silent.strangers.map(\.endpoint) == foreign.endpoints)
                    if Soak.isLong { #expect(ContinuousClock.now - start < .seconds(20)) }
                }
            }
        }
    }
}
