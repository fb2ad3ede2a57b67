import Model
import Testing

@testable import Inspectors

/// What a checkup says without metrics, and without earlier rounds.
struct LittleEvidenceTests {
    @Test(
        "A member without metrics is a warning: at once if its port rejects them, otherwise in the second round",
        arguments: [
            (.imported, .other, [true, true]), (.imported, .timeout, [false, true]), (.local, .other, [false, true]),
        ] as [(Provider, EvidenceFailure.Class, [Bool])])
    func metrics(provider: Provider, failure: EvidenceFailure.Class, expected: [Bool]) {
        var (cluster, memory) = (SimulatedCluster(), CheckupMemory())
        cluster.record = EtcdCluster()
        cluster.record?.spec.provider = provider
        let inspector = CheckupInspector(catalogue: [MetricsCheck()])
        let rounds = expected.map { _ in
            cluster.pass()
            var evidence = cluster.evidence
            evidence.observation.members[1].metrics = .failed(EvidenceFailure(failure, "no answer"))
            return inspector.inspect(evidence, &memory)
        }
        #expect(rounds.map(\.verdict) == expected.map { $0 ? .degraded : .unknown })
        let findings = rounds.last?.findings ?? []
        #expect(findings.map(\.members) == [["m2"]])
        #expect(findings.first?.remedy.contains("spec.metricsURLs") == (provider == .imported))
        #expect(inspector.inspect(cluster.evidence, &memory, earlier: findings).verdict == .healthy)
    }

    @Test(
        "A single check counts the changes of the leader since the members started, and never denies them",
        arguments: [
            (1, 600, false, "no unexpected changes"), (7, 600, true, "6 recent changes"),
            (7, 86_400, false, "6 changes of the leader since m1 started"),
        ] as [(Double, Int64, Bool, String)])
    func leaderChanges(counter: Double, age: Int64, isFound: Bool, text: String) {
        var cluster = SimulatedCluster(1)
        cluster.members[0].values[.processStart] = Double(cluster.time.secondsSinceEpoch - age)
        cluster.members[0].values[RaftCheck.leaderChanges] = counter
        let first = cluster.evidence.observation
        cluster.time = cluster.time + .seconds(5)
        let judgement = CheckupInspector(catalogue: [RaftCheck()]).inspect(cluster.evidence, since: first)
        #expect(judgement.findings.map(\.code) == (isFound ? [.leaderChanges] : []))
        #expect(judgement.checks.first?.message.hasPrefix(text) == true, "\(judgement.checks)")
    }

    @Test(
        "The settings of the check quota decide from when the health inspection reports an Imported cluster",
        arguments: [(.imported, true, 90), (.imported, false, nil), (.local, true, 80)] as [(Provider, Bool, Int64?)])
    func percent(provider: Provider, isEnabled: Bool, expected: Int64?) {
        var (cluster, settings) = (EtcdCluster(), CheckSettings())
        (settings.enabled, settings.limits) = (isEnabled, ["usedPercent": 90])
        (cluster.spec.provider, cluster.spec.inspections.checkup.checks) = (provider, ["quota": settings])
        #expect(QuotaCheck.percent(for: cluster, InspectionThresholds()) == expected)
    }
}
