import Inspectors
import Model

/// `lodestone advise`: shows which quota, memory, CPU, size and tuning suit clusters.
struct AdviseCommand: Command {
    var cluster: String?
    var isForAllNamespaces: Bool = false
    var output: OutputFormat = .table
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "advise"
    static let summary: String = "Show the checklist for production, and which size and tuning suit a cluster"
    static let discussion: String = """
        Each piece of advice has its evidence and the command that applies it. The command itself changes nothing; see
        "lodestone explain ec.spec.autopilot" to let the controller do that.

        Quota: raised at 80 % use, or if the daily peak reaches it within a week. Memory: the heap and the data, at
        least one and a half heaps, and 30 % in reserve. CPU: twice the busiest minutes. Size: 5 members if members fail
        on three days of a month, or for very many reads. Tuning: heartbeats, the freelist and compaction. Split: a
        Kubernetes resource with 30 % of 2 GiB of data or of 500 writes a second.

        Advice needs history: one day, four days for slow growth, a week for less memory or CPU, and four weeks for
        fewer members. A kill for memory and a quota that is nearly used need none.

        The checklist shows what is done, what is open, and what only you can check. Without the name of a cluster, the
        command names only the open items. They do not change the exit code.
        """
    static let operands: [Operand<AdviseCommand>] = [
        Operand(
            "CLUSTER", \.cluster, completing: .records(EtcdCluster.kind),
            "Name of the EtcdCluster; all clusters of the namespace if not given")
    ]
    static let options: [CommandOption<AdviseCommand>] =
        [
            CommandOption(
                "all-namespaces", short: "A", \.isForAllNamespaces, "Advise on the clusters of all namespaces"),
            CommandOption("output", short: "o", \.output, only: [.table, .json, .yaml], "Output format"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone advise orders", "Show the advice on a cluster, and why the rest fits."),
        CommandExample("lodestone advise -A -o json", "List the advice on all clusters, with its patches."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func complaint() -> String? {
        cluster != nil && isForAllNamespaces ? "give either the name of a cluster or --all-namespaces" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let (client, namespace) = (connection.client, isForAllNamespaces ? nil : connection.namespace)
        let query = RecordQuery(EtcdCluster.kind, namespace: namespace, name: cluster)
        let clusters: [EtcdCluster] =
            cluster == nil ? try await client.records(query) : [try EtcdCluster(answer: try await client.get(query))]
        var reports: [ClusterAdvice] = []
        for cluster in clusters {
            var advice: ClusterAdvice = ClusterAdvice(try await evidence(of: cluster, client))
            advice.checklist = try await ProductionList.read(cluster.metadata, isFresh: reports.isEmpty, with: client)
                .items
            reports.append(advice)
        }
        if output.isDocument {
            try session.console.write(output.text(of: ["clusters": .array(reports.map(\.encoded))]))
        } else if reports.isEmpty {
            try session.console.note("no clusters" + (namespace.map { " in namespace \($0)" } ?? ""))
        } else {
            for line in reports.flatMap({ $0.lines(session.console.paint, isBrief: cluster == nil) }) {
                try session.console.print(line)
            }
        }
        return .success
    }

    private func evidence(of cluster: EtcdCluster, _ client: APIClient) async throws -> AdviceEvidence {
        let metadata = cluster.metadata
        let path = RecordQuery(EtcdCluster.kind, namespace: metadata.namespace, name: metadata.name).path + "/trends"
        func trends(_ query: TrendQuery) async throws -> ClusterTrends {
            try ClusterTrends.read(answer: try await client.json("GET", path, query.parameters))
        }
        let hours = try await trends(AdviceEvidence.hourQuery)
        let minutes = try await trends(AdviceEvidence.minuteQuery)
        // The history has the times of the controller's clock.
        let end = minutes.start + minutes.step * minutes[.used].count
        var evidence = AdviceEvidence(cluster, at: minutes[.used].isEmpty ? .now : end)
        (evidence.hours, evidence.minutes) = (hours, minutes)
        if let name = cluster.status.inspections.first(where: { $0.type == .checkup })?.name,
            let found = try await client.find(
                RecordQuery(EtcdInspection.kind, namespace: metadata.namespace, name: name))
        {
            evidence.checkup = try EtcdInspection(answer: found).status
        }
        return evidence
    }
}
