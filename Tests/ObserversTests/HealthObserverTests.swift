import Crypto
import Etcd
import Inspectors
import Model
import TestSupport
import Testing
import Transport

@testable import Observers

@Suite(.timeLimit(.minutes(10)))
struct HealthObserverTests {
    /// Observes and judges a cluster.
    private func judge(
        _ target: ClusterTarget, timeout: Duration = .seconds(5), _ observer: HealthObserver
    ) async -> (HealthObservation, Judgement) {
        let observation = await observer.observe(target, named: "test", timeout: timeout)
        return (observation, HealthInspector(thresholds: InspectionThresholds()).inspect(observation))
    }

    private func withObserver(_ body: (HealthObserver) async throws -> Void) async throws {
        let engine = HTTPEngine(name: "test")
        defer { engine.shutdown() }
        try await body(HealthObserver(finder: MemberFinder(engine: engine)))
    }

    @Test(
        "Members that serve are healthy; one endpoint is enough to find all of them",
        arguments: RealEtcd.availableReleases)
    func healthy(release: RealEtcd.Version) async throws {
        try await withRealEtcd(members: 3, version: release) { etcd in
            try await withObserver { observer in
                let target = ClusterTarget(endpoints: [etcd.endpoints[1]])
                let (observation, judgement) = await judge(target, observer)
                #expect(judgement.verdict == .healthy, "\(judgement)")
                #expect(observation.members.map(\.name) == ["m0", "m1", "m2"])
                #expect(observation.members.map(\.endpoint) == etcd.endpoints)
            }
        }
    }

    @Test(
        "Probes count the keys of each member, by a Range or by the gauge, and follow writes",
        arguments: RealEtcd.availableReleases, [HoldRule.standardLimit, .zero])
    func keyCounts(release: RealEtcd.Version, holdLimit: Duration) async throws {
        try await withRealEtcd(members: 3, version: release) { etcd in
            try await withObserver { observer in
                var target = ClusterTarget(endpoints: etcd.endpoints)
                target.holdLimit = holdLimit
                let client = try MemberFinder(engine: sharedEngine).client(for: etcd.endpoints[0], of: target)
                for number in holdLimit == .zero ? [1] : [1, 2] {
                    try await client.put(PutRequest("key-\(number)", "value"))
                    // A member that has not applied the write would keep its count for a while.
                    try await eventually(timeout: .seconds(20)) {
                        await judge(target, observer).0.members.allSatisfy {
                            $0.status.answer?.answer.revision == Int64(number + 1)
                        }
                    }
                    try await eventually(timeout: .seconds(20)) {
                        let seen = await observer.observe(target, named: "test", timeout: .seconds(5), countsKeys: true)
                        // The gauge is never exact.
                        let expected: [Int64?] = [Int64(number), holdLimit == .zero ? nil : Int64(number + 1)]
                        return seen.members.map { [$0.keyCount?.keys, $0.keyCount?.revision] }
                            == Array(repeating: expected, count: 3)
                    }
                }
            }
        }
    }

    @Test("A killed member is unreachable, a suspended one is silent, and both are named")
    func killedAndFrozen() async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await withObserver { observer in
                let target = ClusterTarget(endpoints: etcd.endpoints)
                _ = await judge(target, observer)
                try await etcd.kill(2)
                try await eventually(timeout: .seconds(20)) {
                    let (_, judgement) = await judge(target, observer)
                    return judgement.verdict == .degraded
                        && judgement.findings.contains { $0.code == .memberUnreachable && $0.members == ["m2"] }
                }
                let messages = await judge(target, observer).1.findings.map(\.message)
                #expect(!messages.contains { $0.contains("Failed to connect") }, "\(messages)")
                try await etcd.restart(2)
                etcd.pause(0)
                defer { etcd.resume(0) }
                try await eventually(timeout: .seconds(30)) {
                    let (_, judgement) = await judge(target, timeout: .seconds(3), observer)
                    return judgement.findings.contains { $0.code == .memberSilent && $0.members == ["m0"] }
                }
            }
        }
    }

    @Test("Without quorum the verdict is QuorumLost, and without any answer it is Unknown")
    func quorum() async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await withObserver { observer in
                let target = ClusterTarget(endpoints: etcd.endpoints)
                _ = await judge(target, observer)
                try await etcd.kill(0)
                try await etcd.kill(1)
                try await eventually(timeout: .seconds(20)) {
                    await judge(target, timeout: .seconds(3), observer).1.verdict == .quorumLost
                }
                try await etcd.kill(2)
                try await eventually(timeout: .seconds(20)) {
                    await judge(target, timeout: .seconds(3), observer).1.verdict == .unknown
                }
            }
        }
    }

    @Test("A cluster that is down costs the timeout and no more")
    func deadline() async throws {
        try await withRealEtcd(members: 1) { etcd in
            try await withObserver { observer in
                let target = ClusterTarget(endpoints: etcd.endpoints)
                etcd.pause(0)
                defer { etcd.resume(0) }
                let start = ContinuousClock.now
                let (_, judgement) = await judge(target, timeout: .seconds(3), observer)
                if Soak.isLong { #expect(ContinuousClock.now - start < .seconds(30)) }
                #expect(judgement.verdict == .unknown)
            }
        }
    }

    @Test("The Status reports the alarm NOSPACE, so the alarm list is not read")
    func alarm() async throws {
        try await withRealEtcd(quota: 4 << 20) { etcd in
            try await withObserver { observer in
                let value = String(repeating: "x", count: 100_000)
                for index in 0..<80 {
                    guard (try? await etcd.etcdctl("put", "key-\(index)", value)) != nil else { break }
                }
                let target = ClusterTarget(endpoints: etcd.endpoints, quota: ByteCount(4 << 20))
                try await eventually(timeout: .seconds(20)) {
                    let codes = await judge(target, observer).1.findings.map(\.code)
                    return codes.contains(.alarmNoSpace) && codes.contains(.quotaNearlyUsed)
                }
            }
        }
    }

    @Test("Advertised addresses that cannot be reached are replaced by their mapping")
    func addressTranslation() async throws {
        try await withRealEtcd(members: 1) { etcd in
            try await withObserver { observer in
                let real = etcd.endpoints[0]
                let mapped = real.replacing("127.0.0.1", with: "127.0.0.2")
                // The member listens on 127.0.0.1 only: dialling the mapped address must fail, which shows it was used.
                let target = ClusterTarget(endpoints: [real], endpointMap: [real: mapped])
                let (observation, judgement) = await judge(target, observer)
                #expect(observation.members.map(\.endpoint) == [mapped])
                #expect(judgement.verdict == .unknown)
            }
        }
    }

    @Test("A cluster without any known member is unknown")
    func noMember() async throws {
        try await withObserver { observer in
            let port = try FreePort.next()
            let (_, judgement) = await judge(
                ClusterTarget(endpoints: ["http://127.0.0.1:\(port)"]), timeout: .seconds(2), observer)
            #expect(judgement.verdict == .unknown)
            #expect(judgement.findings.contains { $0.code == .clusterUnreachable })
        }
    }

    @Test("An untrusted or missing certificate is reported as denied access, not as a silent member")
    func untrusted() async throws {
        let certificates = try TLSFixture()
        let stranger = try CertificateAuthority(commonName: "stranger", lifetime: .seconds(3600))
        try await withRealEtcd(tls: certificates.server) { etcd in
            try await withObserver { observer in
                let right = certificates.client
                var wrongAuthority = right
                wrongAuthority.certificateAuthority = stranger.certificatePEM
                var noCertificate = right
                noCertificate.clientCertificate = nil
                noCertificate.clientKey = nil
                let healthy = await judge(ClusterTarget(endpoints: etcd.endpoints, tls: right), observer).1
                #expect(healthy.verdict == .healthy, "\(healthy)")
                for wrong in [wrongAuthority, noCertificate] {
                    let judgement = await judge(ClusterTarget(endpoints: etcd.endpoints, tls: wrong), observer).1
                    #expect(judgement.verdict == .unknown)
                    let refusal = judgement.findings.first { $0.code == .accessRefused }
                    #expect(refusal?.message.contains("certificate") == true, "\(judgement)")
                }
            }
        }
    }
}
