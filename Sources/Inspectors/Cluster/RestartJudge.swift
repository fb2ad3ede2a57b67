package import Model

extension FindingCode {
    /// A member ended unexpectedly a short time ago, and the controller restarted or replaced it.
    package static let memberRestarted: FindingCode = "MemberRestarted"
    /// A member has restarted three times or more without a plan, with less than an hour in between.
    static let memberKeepsRestarting: FindingCode = "MemberKeepsRestarting"
}

/// Reports members that have restarted, because they are often down for less time than any report would show.
struct RestartJudge {
    let cluster: EtcdCluster
    let now: Timestamp

    /// How long a single exit is news.
    private static let period: Duration = .seconds(600)
    /// A rolling restart that is taken back restarts each member twice.
    private static let repetition: Int64 = 3

    var findings: [Finding] {
        let repeated: [Finding] = cluster.status.members.compactMap(repetition)
        return repeated + exits.filter { exit in !repeated.contains { $0.members == exit.members } }
    }

    private func repetition(of member: MemberStatus) -> Finding? {
        guard let series = member.restartSeries, series.count >= Self.repetition, series.lasts(at: now),
            let first = series.firstTime, let last = series.lastTime
        else { return nil }
        let span: String = last > first ? " within \((last - first).ageText)" : ""
        let log: Remedy = Remedies(cluster: cluster, members: []).readLog(of: [member.name])
        let causes: Remedy =
            cluster.spec.provider == .local
            ? "A process that is killed logs nothing: \(describe) shows how it ended."
            : "If the log ends without an error, look for a lack of memory, a failing liveness probe or a timer."
        return Finding(
            .memberKeepsRestarting, .warning, members: [member.name],
            "\(member.name) keeps restarting: it restarted \(series.count) times\(span), and its clients lose their "
                + "connections each time",
            remedy: "\(log) \(causes) The finding ends an hour after the last restart.", since: first)
    }

    private var describe: ShellCommand { cluster.metadata.command("describe ec \(cluster.metadata.name)") }

    /// The Local members that ended unexpectedly and serve again.
    private var exits: [Finding] {
        guard cluster.status.phase.isWhole else { return [] }
        // A cluster is whole again as soon as etcd has removed a member that is being replaced.
        let names: Set<String> = Set(cluster.status.members.filter { $0.phase == .running }.map(\.name))
        var newest: [String: Timestamp] = [:]
        for error in cluster.status.lastErrors {
            guard let name = names.first(where: error.isExit), let time = error.observedAt, now - time < Self.period
            else { continue }
            newest[name] = max(newest[name] ?? time, time)
        }
        return newest.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map { name, time in
            // Each end of a process is counted, and only a new member begins at 0 again.
            let isNew: Bool = cluster.status.members.contains { $0.name == name && $0.restarts == 0 }
            return Finding(
                .memberRestarted, .info, members: [name],
                "\(name) ended unexpectedly and was \(isNew ? "replaced by a new member" : "restarted")",
                remedy: "Run \(describe) to see why it ended.", since: time)
        }
    }
}
