import Inspectors
import Model
import TestSupport
import Testing
import Transport

@testable import Observers

@Suite(.timeLimit(.minutes(10)))
struct NewConnectionsTests {
    @Test(
        "A new connection is made within two minutes at any interval, and not more often than needed",
        arguments: [1, 10, 30, 45, 60])
    func pace(interval: Int) {
        let start = ContinuousClock.now
        var schedule = NewConnections.Schedule(due: start + NewConnections.interval, lastProbe: start)
        let times = stride(from: interval, through: 3600, by: interval).filter { second in
            let now = start + .seconds(second)
            return schedule.isDue(at: now) && schedule.note(nil, at: now) == nil
        }
        let gaps = zip([0] + times, times).map { $1 - $0 }
        #expect(gaps.count >= 36 && gaps.allSatisfy { (60...100).contains($0) }, "\(gaps)")
    }

    @Test("A rejected certificate counts at once, and another failure at the next probe")
    func failures() {
        let (now, timeout, refusal) = (
            ContinuousClock.now, EvidenceFailure(.timeout, ""), EvidenceFailure(.refused, "")
        )
        var schedule = NewConnections.Schedule(due: now, lastProbe: now)
        let counted = [timeout, nil, timeout, timeout, nil, refusal].map { schedule.note($0, at: now) }
        #expect(counted == [nil, nil, nil, timeout, nil, refusal])
        #expect(schedule.due == now)
    }

    @Test("A timeout while the controller was held up neither begins nor ends a finding")
    func heldUp() {
        let (now, timeout) = (ContinuousClock.now, EvidenceFailure(.timeout, ""))
        var schedule = NewConnections.Schedule(due: now, lastProbe: now)
        _ = schedule.note(timeout, at: now, wasHeldUp: true)
        #expect(schedule.due == now + .seconds(45), "an overload causes no handshake with each probe")
        let counted = [true, true, false, true, false, true].map { schedule.note(timeout, at: now, wasHeldUp: $0) }
        #expect(counted == [nil, nil, nil, nil, timeout, timeout])
    }

    @Test("A certificate that clients do not trust is found beside a working connection, and so is its repair")
    func replacedCertificate() async throws {
        let (good, other) = (try TLSFixture(), try TLSFixture())
        func serve(_ files: (certificate: String, key: String)) throws {
            try writeTextFile(good.server.certificate, files.certificate, mode: 0o600)
            try writeTextFile(good.server.key, files.key, mode: 0o600)
        }
        try await withRealEtcd(tls: good.server) { etcd in
            let engine = HTTPEngine(name: "test")
            defer { engine.shutdown() }
            let observer = HealthObserver(finder: MemberFinder(engine: engine))
            let inspector = HealthInspector(thresholds: InspectionThresholds())
            func observe() async -> HealthObservation {
                await observer.observe(
                    ClusterTarget(endpoints: etcd.endpoints, tls: good.client), named: "test", timeout: .seconds(30))
            }
            let before = await observe()
            try serve((other.http.certificatePEM, other.http.privateKeyPEM))
            observer.hastenNewConnections(to: "test")
            for _ in 0..<2 {
                let seen = await observe()
                let finding = inspector.inspect(seen).findings.first { $0.code == .newConnectionsFail }
                #expect(seen.members[0].isServing && finding?.severity == .critical, "\(seen)")
                #expect(!inspector.findsNothingNew(in: seen, after: before))
            }
            try serve((good.http.certificatePEM, good.http.privateKeyPEM))
            #expect(await observe().members[0].newConnectionFailure == nil)
        }
    }
}
