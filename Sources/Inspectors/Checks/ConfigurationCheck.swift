package import Model

extension FindingCode {
    /// A flag of a member endangers data or the stability of the cluster.
    package static let flagsDangerous: FindingCode = "FlagsDangerous"
    /// The members have different quotas.
    static let quotasDiffer: FindingCode = "QuotasDiffer"
    /// The quota is above the 8 GiB that etcd recommends at most.
    static let quotaVeryLarge: FindingCode = "QuotaVeryLarge"
}

/// Finds flags of members that endanger the cluster.
struct ConfigurationCheck: Check {
    let name = "configuration"
    let summary = "dangerous flags of members, and different or very large quotas"
    let causedByWork: Set<FindingCode> = [.quotasDiffer]
    let series = [QuotaCheck.quota]

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        var findings: [Finding] = []
        var dangers: [(member: String, reason: String)] = []
        var known = 0
        for member in evidence.observation.members {
            guard let flags = evidence.flags(of: member) else { continue }
            known += 1
            dangers += DangerousFlags.all(in: flags).map { (member.name, $0.reason) }
        }
        if !dangers.isEmpty {
            let names = Set(dangers.map(\.member)).sorted()
            findings.append(
                Finding(
                    .flagsDangerous, .warning, members: names,
                    Set(dangers.map(\.reason)).sorted().joined(separator: "; "),
                    remedy: evidence.remedies.changeFlags(of: names)))
        }
        // A negative quota is switched off.
        let quotas = evidence.readings.compactMap { reading in
            reading[QuotaCheck.quota].map { (reading.name, $0 < 0 ? Double.infinity : $0) }
        }
        if let least = quotas.min(by: { $0.1 < $1.1 }), let most = quotas.max(by: { $0.1 < $1.1 }), least.1 < most.1 {
            let largest = most.1.isFinite ? ByteCount(most.1.whole).rounded : "none"
            findings.append(
                Finding(
                    .quotasDiffer, .warning, members: [least.0],
                    "the members have different quotas: \(least.0) has a quota of \(ByteCount(least.1.whole).rounded), other members \(largest); the "
                        + "smallest quota stops the writes of the whole cluster",
                    remedy: Self.alignQuotas(evidence, least.0)))
        }
        findings += Self.largeQuota(evidence)
        guard known > 0 else {
            let reason = "no member shows its command line at /debug/vars"
            // A port for metrics does not serve this page.
            let isHidden = evidence.cluster?.spec.provider != .local && !quotas.isEmpty
            return isHidden ? .notApplicable(reason, findings) : .unknown(reason, findings)
        }
        // Settings from the environment or from a file are in force, but no member shows them.
        guard evidence.cluster?.spec.provider == .local else {
            return .notApplicable(
                "settings from the environment or from a file are not visible", findings, clearsFindings: true)
        }
        return CheckOpinion(findings.isEmpty ? "no dangerous flag" : findings.count.counted("problem"), findings)
    }

    /// The finding on a quota at which etcd itself warns when it starts.
    private static func largeQuota(_ evidence: CheckupEvidence) -> [Finding] {
        let most = QuotaAdvisor.recommendedMost
        guard let quota = evidence.quota.flatMap({ Int64(exactly: $0) }), quota > most.bytes,
            let size = evidence.samples.map(\.status.dbSize).max()
        else { return [] }
        let lower: Remedy =
            evidence.remedies.patch(["storage": ["quota": most.encoded]]).map { "Run \($0)." }
            ?? "Restart the members, one after the other, with --quota-backend-bytes=\(shell: most.bytes)."
        let split: Remedy = "Delete data that is not needed, or move a part of the keys to another cluster."
        return [
            Finding(
                .quotaVeryLarge, .info,
                "the database is very large: the quota is \(ByteCount(quota).rounded), and the database has \(ByteCount(size).rounded); above "
                    + "\(most.rounded), starts, defragmentations and new members take minutes",
                remedy: size < most.bytes / 2 ? lower : split)
        ]
    }

    /// The remedy for different quotas; a Local cluster has no flag for them, but a field of its record.
    private static func alignQuotas(_ evidence: CheckupEvidence, _ member: String) -> Remedy {
        guard let cluster = evidence.cluster, cluster.spec.provider == .local else {
            return evidence.remedies.changeFlags(of: [member])
        }
        return "The controller gives spec.storage.quota to one member after the other. Run "
            + "\(cluster.metadata.command("describe ec \(cluster.metadata.name)")) to see what prevents this."
    }
}
