import Model
import Testing

@testable import Inspectors

/// Which versions are reported, and to which one the remedy leads.
struct VersionCheckTests {
    private static func judge(_ versions: [String]) -> Judgement {
        var cluster = SimulatedCluster(versions.count)
        for (index, version) in versions.enumerated() { cluster.members[index].status.version = version }
        var memory = CheckupMemory()
        return CheckupInspector(catalogue: [VersionCheck()]).inspect(cluster.evidence, &memory, isRequested: true)
    }

    @Test("Each version is judged, and no remedy leads to a defective one")
    func mixed() throws {
        let findings = Self.judge(["3.4.27", "3.5.2", "3.5.2"]).findings
        #expect(Set(findings.map(\.code)) == [.versionsDiffer, .versionDefective, .versionUnsupported])
        #expect(findings.first { $0.code == .versionDefective }?.members == ["m1", "m2", "m3"])
        let newest = try #require(ReleaseLine.of(EtcdVersion(3, 5, 2))?.newest)
        for finding in findings { #expect(finding.remedy.contains("to etcd \(newest)."), "\(finding)") }
    }

    @Test(
        "An unsupported line and a grave defect that a patch fixes are findings with the version to take",
        arguments: [
            ("3.4.23", 3, ["VersionUnsupported Warning 3.5.37", "VersionDefective Warning 3.5.37"]),
            ("3.4.45", 3, ["VersionUnsupported Warning 3.5.37"]), ("3.3.27", 1, ["VersionUnsupported Warning 3.4.45"]),
            ("3.2.1", 1, ["VersionUnsupported Warning 3.3.27"]), ("3.5.4", 1, ["VersionDefective Warning 3.5.37"]),
            ("3.5.16", 3, ["VersionDefective Warning 3.5.37"]), ("3.5.16", 1, ["VersionDefective Info 3.5.37"]),
            ("3.6.4", 3, ["VersionDefective Warning 3.6.18"]), ("3.5.30", 3, []), ("3.7.1", 3, []), ("3.8.0", 3, []),
        ] as [(String, Int, [String])])
    func findings(version: String, members: Int, expected: [String]) {
        let found = Self.judge(Array(repeating: version, count: members)).findings.map { finding in
            let target = ReleaseLine.all.map(\.newest).first { finding.remedy.contains("to etcd \($0).") }
            return "\(finding.code.rawValue) \(finding.severity.rawValue) \(target?.description ?? "none")"
        }
        #expect(found == expected)
    }

    @Test(
        "A remedy for a Local cluster leads to an installed version without a finding, or adds one first",
        arguments: [
            ("3.4.23", ["3.5.16", "3.5.30"], ["3.5.30", "3.5.30"]),
            ("3.4.23", ["3.4.45", "3.5.33"], ["3.5.33", "3.5.33"]),
            ("3.4.23", ["3.5.16"], ["add 3.5.37", "add 3.5.37"]), ("3.5.16", ["3.5.30", "3.6.14"], ["3.5.30"]),
            ("3.5.16", ["3.6.14"], ["add 3.5.37"]),
        ] as [(String, [String], [String])])
    func installed(running: String, others: [String], expected: [String]) {
        var cluster = SimulatedCluster(version: running)
        cluster.record = EtcdCluster()
        cluster.record?.spec.provider = .local
        var (evidence, memory) = (cluster.evidence, CheckupMemory())
        evidence.installedVersions = ([running] + others).compactMap { EtcdVersion($0) }
        evidence.architectures = ["arm64"]
        let findings = CheckupInspector(catalogue: [VersionCheck()]).inspect(evidence, &memory, isRequested: true)
            .findings
        let targets = findings.map { finding -> String in
            let commands = finding.remedySteps.commands
            let target = commands.first { $0.arguments[1] == "upgrade" }?.arguments.last ?? "none"
            return commands[0].line.contains("/etcd-v\(target)-linux-arm64.tar.gz") ? "add \(target)" : target
        }
        #expect(targets == expected)
    }

    @Test("The finding names every grave defect, and its remedy lists the others")
    func named() throws {
        let finding = try #require(Self.judge(["3.5.16", "3.5.16", "3.5.16"]).findings.first)
        #expect(
            finding.message.contains("snapshot-while-defrag") && finding.message.contains("transaction-half-applied"))
        #expect(finding.remedySteps.commands.map(\.arguments) == [["lodestone", "advisories", "3.5.16"]])
    }

    @Test(
        "A defect that needs users is sure with them, possible while that is unknown, and silent without them",
        arguments: [
            (nil, false, "possible"), (.imported, false, "possible"), (.imported, true, "sure"),
            (.local, false, "silent"), (.local, true, "sure"),
        ] as [(Provider?, Bool, String)])
    func users(provider: Provider?, hasUsers: Bool, expected: String) {
        var cluster = SimulatedCluster(version: "3.4.20")
        if let provider {
            var record = EtcdCluster()
            record.spec.provider = provider
            record.spec.auth = hasUsers ? ClusterAuth() : nil
            cluster.record = record
        }
        var memory = CheckupMemory()
        let judgement = CheckupInspector(catalogue: [VersionCheck()]).inspect(
            cluster.evidence, &memory, isRequested: true)
        let isNamed = judgement.findings.contains { $0.message.contains("auth-not-loaded-at-start") }
        let isPossible = judgement.checks.first?.message.contains("auth-not-loaded-at-start") ?? false
        let answer = isPossible ? "possible" : isNamed ? "sure" : "silent"
        #expect(answer == expected, "\(judgement)")
    }

    @Test("Encrypted peer ports count as TLS, and only a Local cluster shows all its flags")
    func use() {
        var cluster = SimulatedCluster()
        var evidence = cluster.evidence
        #expect(evidence.advisoryUse.tls.isEmpty && !evidence.advisoryUse.showsAllFlags)
        evidence.observation.members[0].peerCertificate = .failed(EvidenceFailure(.other, "the handshake failed"))
        #expect(evidence.advisoryUse.tls == ["peer"])
        cluster.record = EtcdCluster()
        cluster.record?.spec.provider = .local
        #expect(cluster.evidence.advisoryUse.showsAllFlags)
    }
}
