import LogAnalysis
import Model
import Transport

/// The logs of a Local cluster, as the controller sends them.
struct ClusterLogs {
    let cluster: String
    /// The only member that is read; nil for all.
    let member: String?
    let connection: Connection

    /// From this size on, a log is the end of a longer one: the controller sends at most 8 MiB, in whole lines.
    private static let nearLimit: Int = (8 << 20) - (16 << 10)

    private var query: RecordQuery { RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster) }

    /// Reads the members one after the other, so that a missing or shortened log does not look like a quiet member.
    func read(into analyzer: LogAnalyzer) async throws -> LogReading {
        var warnings: [String] = []
        for member in await members() {
            let name = member ?? cluster
            let stream = try await connection.client.open(query.path + "/log", member.map { [("member", $0)] } ?? [])
            let chunks = stream.makeAsyncIterator()
            var size = 0
            analyzer.begin(name)
            while let chunk = try await LogsCommand.next(of: chunks) {
                chunk.withUnsafeBytes { analyzer.add($0) }
                size += chunk.count
            }
            try Task.checkCancellation()
            analyzer.end()
            if size == 0 {
                warnings.append("the report has no line of \(name): its machine does not answer, or it has never run")
            } else if size >= Self.nearLimit {
                warnings.append(
                    "the controller sends only the newest 8 MiB of \(name); for older lines, analyze the log files on "
                        + "the member's machine")
            }
        }
        return LogReading(report: analyzer.report, warnings: warnings)
    }

    /// The members to ask for; nil stands for all of them at once.
    private func members() async -> [String?] {
        if let member { return [member] }
        // The right to read logs does not include the record. The request for the logs reports other errors.
        let record = try? EtcdCluster(answer: await connection.client.get(query))
        let names =
            record.map { ($0.status.members + $0.status.learners).filter { !$0.peerURL.isEmpty }.map(\.name) } ?? []
        return names.isEmpty ? [nil] : names
    }
}
