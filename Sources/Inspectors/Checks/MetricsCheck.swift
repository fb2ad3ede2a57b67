import Model

extension FindingCode {
    /// Members answer but send no metrics, so that most checks cannot judge them.
    static let metricsUnavailable: FindingCode = "MetricsUnavailable"
}

/// Finds members whose `/metrics` cannot be read, so that a cluster is not called fine on little evidence.
struct MetricsCheck: Check {
    let name: String = "metrics"
    let summary: String = "members that answer but send no metrics, without which most checks cannot judge"
    let isSteady: Bool = true
    let causedByWork: Set<FindingCode> = [.metricsUnavailable]

    func judge(_ evidence: CheckupEvidence, _ limits: CheckLimits) -> CheckOpinion {
        // The health inspection reports members that do not answer.
        let answering = evidence.observation.members.filter { $0.status.answer != nil }
        let missing = answering.filter { $0.metrics.failure != nil }
        let message =
            "\(answering.count - missing.count) of \(answering.count.counted("member that answers sent its", "members that answer sent their")) metrics"
        let lasting = missing.filter { isLasting($0, evidence) }
        guard let reason = lasting.first?.metrics.failure?.message else {
            return missing.isEmpty && !answering.isEmpty ? CheckOpinion(message) : .unknown(message)
        }
        let names = lasting.map(\.name)
        let finding = Finding(
            .metricsUnavailable, .warning, members: names,
            "the metrics of \(names.listed) cannot be read, so a full database, a slow disk or repeated elections "
                + "are not noticed (\(reason))", remedy: remedy(names, evidence))
        return CheckOpinion(message, [finding])
    }

    /// Whether a failure is more than a restart or a busy moment: a port rejects the request, or it failed before.
    private func isLasting(_ member: CheckupMember, _ evidence: CheckupEvidence) -> Bool {
        if evidence.cluster?.spec.provider != .local, member.metrics.failure?.failureClass == .other { return true }
        return evidence.earlier?.members.first { $0.name == member.name }?.metrics.failure != nil
    }

    private func remedy(_ names: [String], _ evidence: CheckupEvidence) -> Remedy {
        let urls = "the --listen-metrics-urls of each member, such as http://HOST:2381"
        guard let cluster = evidence.cluster else { return "Repeat the command with --metrics-url and \(urls)." }
        guard cluster.spec.provider == .imported else { return evidence.remedies.readLog(of: names) }
        return
            "Run \(cluster.metadata.command("edit ec \(cluster.metadata.name)")) and set spec.metricsURLs to \(urls)."
    }
}
