import Crypto
import Etcd
import Inspectors
import Model
import Observers
import TestSupport
import Testing
import Transport

/// Findings on versions, flags, certificates and data of members, each provoked on real etcd and absent from its
/// healthy twin.
@Suite(.serialized, .timeLimit(.minutes(10)))
struct MemberFindingTests {
    @Test(
        "A member with another version is found, and equal versions are not",
        .enabled(if: RealEtcd.isAvailable(.v3_5_16) && RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"))
    func differentVersions() async throws {
        try await withRealEtcd(members: 2, version: .v3_5_16) { etcd in
            var checkup = RealCheckup(etcd)
            let equal = await checkup.judge()
            // etcd 3.5.16 has a grave defect, which is a finding of its own.
            #expect(equal.outcome(of: "version") == ["VersionDefective"])
            try await etcd.restart(1, version: .v3_5_30)
            let mixed = await checkup.judge()
            #expect(mixed.outcome(of: "version") == ["VersionDefective", "VersionsDiffer"])
            #expect(mixed.findings.first { $0.check == "version" }?.members == ["m0"])
        }
    }

    @Test(
        "A version that can damage data after a crash is found, and a later one is not",
        .enabled(if: RealEtcd.isAvailable(.v3_5) && RealEtcd.isAvailable(.v3_5_30), "an etcd is missing"),
        arguments: [(.v3_5, ["VersionDefective"]), (.v3_5_30, [])] as [(RealEtcd.Version, [String])])
    func defectiveVersion(version: RealEtcd.Version, expected: [String]) async throws {
        try await withRealEtcd(version: version) { etcd in
            var checkup = RealCheckup(etcd)
            let judgement = await checkup.judge()
            #expect(judgement.outcome(of: "version") == expected)
        }
    }

    @Test(
        "A flag that endangers data is found, and the same flag switched off is not",
        .enabled(if: RealEtcd.isAvailable(.v3_5_16), "an etcd is missing"),
        arguments: [(["--unsafe-no-fsync"], true), (["--unsafe-no-fsync=false"], false)] as [([String], Bool)])
    func dangerousFlag(arguments: [String], isDangerous: Bool) async throws {
        try await withRealEtcd(version: .v3_5_16, extraArguments: arguments) { etcd in
            var checkup = RealCheckup(etcd)
            let judgement = await checkup.judge()
            // Without a record, the check never calls the settings fine: those from the environment are not visible.
            #expect(judgement.outcome(of: "configuration").contains("FlagsDangerous") == isDangerous)
        }
    }

    @Test(
        "A certificate that has expired or expires soon is found, and one with a long life is not",
        arguments: [(-1, .critical), (240, .warning), (7200, nil)] as [(Int, Severity?)])
    func certificates(hours: Int, severity: Severity?) async throws {
        let authority = try CertificateAuthority(commonName: "test authority", lifetime: .seconds(400 * 86_400))
        let now = Duration.seconds(Timestamp.now.secondsSinceEpoch)
        // Certificates with a short life may expire sooner without a finding, so this one is a year old.
        let validity = Validity(start: now - .seconds(365 * 86_400), end: now + .seconds(hours * 3600))
        let certificate = try authority.issueServerCertificate(
            commonName: "etcd", hosts: ["127.0.0.1"], validity: validity)
        try await withTemporaryDirectory("certificates") { directory in
            let files = RealEtcd.TLS(
                authority: "\(directory)/ca", certificate: "\(directory)/cert", key: "\(directory)/key")
            try writeTextFile(files.authority, authority.certificatePEM)
            try writeTextFile(files.certificate, certificate.certificatePEM)
            try writeTextFile(files.key, certificate.privateKeyPEM, mode: 0o600)
            try await withRealEtcd(tls: files) { etcd in
                var checkup = RealCheckup(etcd, tls: TLSOptions(certificateAuthority: authority.certificatePEM))
                let judgement = await checkup.judge(timeout: .seconds(30))
                #expect(judgement.outcome(of: "certificates") == (severity == nil ? [] : ["CertificateExpires"]))
                #expect(judgement.findings.first { $0.check == "certificates" }?.severity == severity)
            }
        }
    }

    @Test("The alarm CORRUPT is found until it is cleared")
    func corruptAlarm() async throws {
        try await withRealEtcd { etcd in
            let client = try etcd.client()
            let observer = HealthObserver(finder: MemberFinder(engine: sharedEngine))
            func codes() async -> [FindingCode] {
                let observation = await observer.observe(
                    ClusterTarget(endpoints: etcd.endpoints), named: "test", timeout: .seconds(10))
                return HealthInspector(thresholds: InspectionThresholds()).inspect(observation).findings.map(\.code)
            }
            let member = try await client.status().header.memberID
            let alarm = EtcdAlarm(memberID: member, kind: .corrupt)
            try await client.activateAlarm(alarm)
            let raised = await codes()
            #expect(raised.contains(.alarmCorrupt), "\(raised)")
            try await client.deactivateAlarm(alarm)
            let cleared = await codes()
            #expect(!cleared.contains(.alarmCorrupt), "\(cleared)")
        }
    }
}
