import Model

extension FindingCode {
    /// A member ended unexpectedly a short time ago, and the controller restarted it.
    static let memberRestarted: FindingCode = "MemberRestarted"
}

extension ReportBuilder {
    /// How long a restart is news.
    private static let period = Duration.seconds(600)

    /// Reports members that ended unexpectedly and serve again.
    ///
    /// They are often down for less than a second, which no report would show.
    func restartFindings(_ cluster: EtcdCluster) -> [Finding] {
        guard cluster.status.phase.isWhole else { return [] }
        let names = Set(cluster.status.members.map(\.name))
        var newest: [String: Timestamp] = [:]
        for error in cluster.status.lastErrors {
            guard let name = names.first(where: error.isExit), let time = error.observedAt, now - time < Self.period
            else { continue }
            newest[name] = max(newest[name] ?? time, time)
        }
        return newest.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map { name, time in
            var finding = Finding(
                .memberRestarted, .info, members: [name], "\(name) ended unexpectedly and was restarted",
                remedy: "Run \(cluster.metadata.command("describe ec \(cluster.metadata.name)")) to see why it ended.")
            finding.since = time
            return finding
        }
    }
}
