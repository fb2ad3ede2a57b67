import Model
import Testing

@testable import Inspectors

/// What checks conclude if a part of their evidence is missing.
struct MissingEvidenceTests {
    private static func judge(
        _ evidence: CheckupEvidence, _ catalogue: [any Check] = [CertificateCheck()], earlier: [Finding] = []
    ) -> Judgement {
        var memory = CheckupMemory()
        return CheckupInspector(catalogue: catalogue).inspect(evidence, &memory, earlier: earlier)
    }

    /// Members that refuse every request, but show certificates that expire after some days; nil is a silent member.
    private static func evidence(_ days: [Int64?]) -> CheckupEvidence {
        let members = days.enumerated().map { index, days in
            var member = CheckupMember(
                name: "m\(index + 1)", id: MemberID(UInt64(index + 1)), endpoint: "https://10.0.0.\(index + 1):2379",
                isLearner: false)
            guard let days else {
                member.status = .failed(EvidenceFailure(.unreachable, "connection refused"))
                return member
            }
            member.status = .failed(EvidenceFailure(.refused, "TLS failed"))
            let certificate = ServedCertificate(expires: SimulatedCluster.start + .seconds(days * 86_400))
            (member.clientCertificate, member.peerCertificate) = (.answered(certificate), .answered(certificate))
            return member
        }
        return CheckupEvidence(CheckupObservation(takenAt: SimulatedCluster.start, members: members))
    }

    @Test(
        "A certificate is judged although its member refuses everything else, and a missing one is unknown",
        arguments: [
            ([90, 90, 90], .healthy, []), ([90, 90, -1], .degraded, ["m3"]), ([90, 90, nil], .unknown, []),
            ([90, -1, nil], .degraded, ["m2"]), ([nil, nil, nil], .unknown, []),
        ] as [([Int64?], Verdict, [String])])
    func certificates(days: [Int64?], verdict: Verdict, members: [String]) {
        let judgement = Self.judge(Self.evidence(days))
        #expect(judgement.verdict == verdict, "\(judgement)")
        #expect(judgement.findings.flatMap(\.members) == members)
    }

    @Test("A broken link needs two rounds to open, and ends with the first round that shows it whole")
    func link() {
        var (cluster, memory, findings) = (SimulatedCluster(), CheckupMemory(), [Finding]())
        for (isBroken, isReported) in [(true, false), (true, true), (false, false)] {
            cluster.pass()
            var evidence = cluster.evidence
            evidence.observation.members[0].lostPeers = isBroken ? [2] : []
            findings = CheckupInspector(catalogue: [RaftCheck()]).inspect(evidence, &memory, earlier: findings).findings
            #expect(findings.map(\.code) == (isReported ? [.peerLinkBroken] : []))
        }
    }

    @Test("A peer port that shows no certificate is unknown")
    func peer() {
        var evidence = Self.evidence([90, 90, 90])
        evidence.observation.members[1].peerCertificate = .failed(EvidenceFailure(.other, "the handshake failed"))
        let judgement = Self.judge(evidence)
        #expect(judgement.verdict == .unknown)
        #expect(judgement.checks.first?.message.contains("the handshake failed") == true)
    }

    @Test("A member that is down keeps the finding about its certificate open")
    func silentMember() {
        let before = Self.judge(Self.evidence([90, 90, 5])).findings
        #expect(before.map(\.code) == [.certificateExpires])
        let kept = Self.judge(Self.evidence([90, 90, nil]), earlier: before).findings
        #expect(kept.map(\.message) == before.map(\.message) && kept.map(\.isUnconfirmed) == [true])
        #expect(Self.judge(Self.evidence([90, 90, 90]), earlier: before).findings.isEmpty)
    }

    @Test("A member at whose URL another one answers is unknown, but keeps no finding about the others open")
    func sharedURL() {
        let before = Self.judge(Self.evidence([5, 90, 90])).findings
        #expect(before.map(\.code) == [.certificateExpires])
        var evidence = Self.evidence([90, 90, nil])
        evidence.observation.members[2].status = .failed(EvidenceFailure(.otherMember, "another member answers"))
        let after = Self.judge(evidence, earlier: before)
        #expect(after.verdict == .unknown && after.findings.isEmpty, "\(after)")
    }

    @Test(
        "A finding stays open while evidence is missing that could end it, but not for evidence that may never come",
        arguments: [
            (CapacityCheck(), .capacityShort, .unreachable, true),
            (CapacityCheck(), .capacityShort, .otherMember, false),
            // The Status of this member has the size of its database.
            (QuotaCheck(), .quotaNearlyUsed, nil, false), (QuotaCheck(), .quotaNearlyUsed, .unreachable, true),
        ] as [(any Check, FindingCode, EvidenceFailure.Class?, Bool)])
    func kept(check: any Check, code: FindingCode, failure: EvidenceFailure.Class?, stays: Bool) {
        var evidence = SimulatedCluster().evidence
        evidence.observation.members[2].metrics = .failed(EvidenceFailure(.timeout, "no answer"))
        if let failure { evidence.observation.members[2].status = .failed(EvidenceFailure(failure, "no answer")) }
        var finding = Finding(code, .warning, members: ["m3"], "it is short", remedy: "Add some.")
        finding.check = check.name
        var (memory, findings) = (CheckupMemory(), [finding])
        for _ in 0..<3 {
            findings = CheckupInspector(catalogue: [check]).inspect(evidence, &memory, earlier: findings).findings
        }
        #expect(findings.isEmpty != stays)
    }

    @Test("The certificates in the Secret of an Imported cluster are judged, and the remedy replaces them")
    func secret() throws {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "core", namespace: "shop")
        cluster.spec.provider = .imported
        cluster.spec.tls = ClusterTLS()
        cluster.spec.tls?.secretRef = LocalReference(name: "core-tls")
        var evidence = Self.evidence([90, 90, 90])
        evidence.cluster = cluster
        func certificate(_ days: Int64) -> ServedCertificate {
            ServedCertificate(expires: SimulatedCluster.start + .seconds(days * 86_400))
        }
        evidence.secretCertificates = ["ca.crt": certificate(900)]
        #expect(Self.judge(evidence).findings.isEmpty)
        evidence.secretCertificates["tls.crt"] = certificate(5)
        let finding = try #require(Self.judge(evidence).findings.first)
        #expect(finding.severity == .critical && finding.message.contains("Secret core-tls (tls.crt)"))
        #expect(finding.remedy.contains("`lodestone edit secret core-tls -n shop`"))
    }

    @Test("Quotas that are switched off are no missing evidence; the smallest other one counts")
    func noQuota() {
        var cluster = SimulatedCluster()
        for index in 0..<3 { cluster.members[index].values[QuotaCheck.quota] = -1 }
        let checks: [any Check] = [QuotaCheck(), FragmentationCheck(), VersionCheck()]
        #expect(Self.judge(cluster.evidence, checks).verdict == .healthy)
        cluster.members[1].values[QuotaCheck.quota] = 1000
        #expect(cluster.evidence.quota == 1000)
    }

    @Test("Without the number of clients of each voting member, the capacity is unknown")
    func capacity() {
        var cluster = SimulatedCluster()
        #expect(Self.judge(cluster.evidence, [CapacityCheck()]).verdict == .healthy)
        cluster.members[2].isSilent = true
        #expect(Self.judge(cluster.evidence, [CapacityCheck()]).verdict == .unknown)
    }

    @Test(
        "A slow network is a warning only if the heartbeat interval of the members is known",
        arguments: [(nil, [], .info), (nil, ["--heartbeat-interval=100"], .warning), (.local, [], .warning)]
            as [(Provider?, [String], Severity)])
    func distance(provider: Provider?, flags: [String], severity: Severity) {
        var cluster = SimulatedCluster()
        if let provider {
            cluster.record = EtcdCluster()
            cluster.record?.spec.provider = provider
        }
        for index in 0..<3 {
            cluster.members[index].arguments = ["etcd"] + flags
            cluster.measure(LatencyCheck.fsync, 0.008, times: 1000, at: index)
            cluster.measure(LatencyCheck.roundTrip, 0.1, times: 80, at: index)
        }
        cluster.inspect(isRequested: true)
        #expect(cluster.findings.first { $0.code == .networkSlow }?.severity == severity)
    }
}
