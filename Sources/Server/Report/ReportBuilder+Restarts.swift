import Model

extension FindingCode {
    /// A member ended unexpectedly a short time ago, and the controller restarted or replaced it.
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
            // Each end of a process is counted, and only a new member begins at 0 again.
            let isNew: Bool = cluster.status.members.contains { $0.name == name && $0.restarts == 0 }
            var finding = Finding(
                .memberRestarted, .info, members: [name],
                "\(name) ended unexpectedly and was \(isNew ? "replaced by a new member" : "restarted")",
                remedy: "Run \(cluster.metadata.command("describe ec \(cluster.metadata.name)")) to see why it ended.")
            finding.since = time
            return finding
        }
    }
}
