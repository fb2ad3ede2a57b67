import Etcd
import Inspectors
import Model
import TestSupport
import Testing
import Transport

@testable import Observers

@Suite(.timeLimit(.minutes(10)))
struct CheckupObserverTests {
    private func judge(_ etcd: RealEtcd, _ memory: inout CheckupMemory) async -> Judgement {
        let engine = HTTPEngine(name: "test")
        defer { engine.shutdown() }
        let observer = CheckupObserver(finder: MemberFinder(engine: engine), selection: CheckCatalogue.selection)
        let observation = await observer.observe(
            ClusterTarget(endpoints: [etcd.endpoints[0]]), named: "test", timeout: .seconds(10))
        // Some releases of these tests are old, which is a finding of its own.
        let inspector = CheckupInspector(catalogue: CheckCatalogue.all.filter { $0.name != "version" })
        return inspector.inspect(CheckupEvidence(observation), &memory, isRequested: true)
    }

    @Test("A real cluster gives the evidence for every check", arguments: RealEtcd.availableReleases)
    func evidence(release: RealEtcd.Version) async throws {
        try await withRealEtcd(members: 3, version: release) { etcd in
            var memory = CheckupMemory()
            let judgement = await judge(etcd, &memory)
            // The members of these tests save time by a flag that endangers data, where etcd has it.
            #expect(Set(judgement.findings.map(\.code.rawValue)).isSubset(of: ["FlagsDangerous"]), "\(judgement)")
            let unknown = judgement.checks.filter { $0.verdict == .unknown }.map(\.name)
            // These need a record or a snapshot, or cannot see the environment of the process.
            #expect(Set(unknown).isSubset(of: ["configuration", "backup", "host", "keyspace"]), "\(judgement.checks)")
            #expect(judgement.evidence.count == 3)
            #expect(judgement.evidence.allSatisfy { $0.figures["fsync"] != nil && $0.figures["openFiles"] != nil })
            #expect(judgement.evidence.allSatisfy { $0.figures["quota"] == "2Gi" })
        }
    }

    @Test("Keys in the v2 store are found at any depth, and empty directories are none")
    func v2Store() async throws {
        try await withRealEtcd(extraArguments: EtcdV2Store.arguments) { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            let observer = CheckupObserver(finder: MemberFinder(engine: engine), selection: CheckCatalogue.selection)
            func content() async -> V2StoreContent? {
                await observer.observe(ClusterTarget(endpoints: etcd.endpoints), named: "test", timeout: .seconds(30))
                    .members.first?.v2Store.answer
            }
            let store = try EtcdV2Store(engine: engine, url: etcd.endpoints[0])
            #expect(await content() == .noKeys)
            for (key, top) in [("/app/a/b", "/app"), ("/service/main/leader", "/service")] {
                _ = try await store.put(key, "x")
                // The second round reads only the key that the first has found.
                for _ in 0..<2 { #expect(await content() == .keys(below: top)) }
                _ = try await store.delete(key)
                #expect(await content() == .noKeys)
            }
        }
    }

    @Test("Members show their certificates, and those that expire soon are found")
    func certificates() async throws {
        let fixture = try TLSFixture()
        try await withRealEtcd(tls: fixture.server) { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            var target = ClusterTarget(endpoints: etcd.endpoints)
            target.tls = fixture.client
            let observer = CheckupObserver(finder: MemberFinder(engine: engine), selection: CheckCatalogue.selection)
            let observation = await observer.observe(target, named: "test", timeout: .seconds(60))
            let member = try #require(observation.members.first)
            let served = try #require(member.clientCertificate.answer, "\(member.clientCertificate)")
            // The certificates of these tests live for an hour.
            #expect((.seconds(60) ... .seconds(3600)).contains(served.expires - .now))
            var memory = CheckupMemory()
            let judgement = CheckupInspector().inspect(CheckupEvidence(observation), &memory, isRequested: true)
            let finding = try #require(judgement.findings.first { $0.code == "CertificateExpires" })
            #expect(finding.severity == .critical && finding.members == [member.name])
            #expect(finding.message.contains("the client port of \(member.name)"), "\(finding.message)")
            // No series of etcd shows the certificate for other members.
            #expect(member.peerCertificate.answer != nil, "\(member.peerCertificate)")
            #expect(judgement.evidence.first?.figures["certificateExpires"] == served.expires.description)
        }
    }

    @Test("Requests that fail without a quorum are found, and those of a healthy member are not")
    func requests() async throws {
        try await withRealEtcd(members: 3) { etcd in
            let engine = HTTPEngine(name: "requests")
            defer { engine.shutdown() }
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            var memory = CheckupMemory()
            _ = await judge(etcd, &memory)
            for number in 0..<250 { _ = try await client.put("key", "\(number)") }
            #expect(await !judge(etcd, &memory).findings.contains { $0.code == "RequestsFail" })
            etcd.pause(1)
            etcd.pause(2)
            let engines = (0..<5).map { HTTPEngine(name: "requests-\($0)") }
            defer { for engine in engines { engine.shutdown() } }
            let failed = await withTaskGroup(of: Bool.self) { group in
                // An engine sends only some requests to one member at a time.
                for engine in engines {
                    let client = EtcdClient(engine: engine, endpoint: client.endpoint)
                    // Without a leader, writes end with a code that clients also cause.
                    for _ in 0..<8 {
                        group.addTask { (try? await client.get("key", timeout: .seconds(20))) == nil }
                    }
                }
                return await group.reduce(0) { $0 + ($1 ? 1 : 0) }
            }
            etcd.resume(1)
            etcd.resume(2)
            try await etcd.waitUntilHealthy()
            #expect(failed == 40)
            for number in 0..<250 { _ = try await client.put("key", "\(number)") }
            let judgement = await judge(etcd, &memory)
            let finding = judgement.findings.first { $0.code == "RequestsFail" }
            #expect(finding?.members == ["m0"], "\(judgement.checks)")
        }
    }

    @Test("Members that advertise the same URL do not get the figures of the one that answers there")
    func sharedURL() async throws {
        try await withRealEtcd(members: 3) { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            let observer = CheckupObserver(finder: MemberFinder(engine: engine), selection: CheckCatalogue.selection)
            var target = ClusterTarget(endpoints: [etcd.endpoints[0]])
            func answers() async -> [Bool] {
                let observation = await observer.observe(target, named: "test", timeout: .seconds(10))
                return observation.members.map { $0.status.answer != nil && $0.metrics.answer != nil }
            }
            #expect(await answers() == [true, true, true])
            for url in etcd.endpoints { target.endpointMap[url] = etcd.endpoints[0] }
            #expect(await answers() == [true, false, false])
        }
    }

    @Test("A silent member takes no evidence from the others")
    func silent() async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await etcd.kill(2)
            var memory = CheckupMemory()
            try await eventually(timeout: .seconds(30)) {
                let judgement = await judge(etcd, &memory)
                return judgement.findings.isEmpty
                    && judgement.evidence.map(\.verdict) == [.healthy, .healthy, .unknown]
                    && judgement.checks.contains { $0.name == "latency" && $0.verdict == .healthy }
            }
        }
    }
}
