import Inspectors
import Model

/// `lodestone advisories`: lists the known defects of etcd.
struct AdvisoriesCommand: Command {
    var subject: String?
    var output: OutputFormat = .table
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "advisories"
    static let summary: String = "List the known defects and CVEs of a version of etcd or of a cluster"
    static let discussion: String = """
        With a version, the command lists all its defects and needs no controller. With a cluster, it leaves out the
        defects whose conditions do not hold there. Without an argument, it lists the defects of all versions. The list
        is part of this release of Lodestone; later defects are not in it.
        """
    static let operands: [Operand<AdvisoriesCommand>] = [
        Operand(
            "VERSION|CLUSTER", \.subject, completing: .records(EtcdCluster.kind),
            "Version of etcd, such as 3.5.16, or name of an EtcdCluster")
    ]
    static let options: [CommandOption<AdvisoriesCommand>] =
        [CommandOption("output", short: "o", \.output, only: [.table, .json, .yaml], "Output format")]
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone advisories 3.5.16", "List the defects of a version."),
        CommandExample("lodestone advisories orders -o json", "List those that apply to a cluster, as JSON."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let lists = try await lists(in: session)
        if output.isDocument {
            try session.console.write(output.text(of: ["versions": .array(lists.map(\.encoded))]))
        } else {
            for line in lists.map({ $0.lines(session.console.paint) }).joined(separator: [""]) {
                try session.console.print(line)
            }
        }
        return .success
    }

    private func lists(in session: Session) async throws -> [AdvisoryList] {
        guard let subject else { return [AdvisoryList.everything] }
        if let version = EtcdVersion(subject.hasPrefix("v") ? String(subject.dropFirst()) : subject) {
            return [AdvisoryList(of: version)]
        }
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: subject)
        guard let document = try await connection.client.find(query) else {
            throw CommandFailure(
                "there is no cluster \"\(subject)\" in namespace \(connection.namespace); see \"lodestone get ec -A\", "
                    + "or name a version such as 3.5.16")
        }
        let cluster = try EtcdCluster(answer: document)
        let running = cluster.status.members.compactMap { EtcdVersion($0.version) }
        let versions = running.isEmpty ? [cluster.spec.version.flatMap(EtcdVersion.init)].compactMap(\.self) : running
        guard !versions.isEmpty else {
            throw CommandFailure("the version of etcdcluster/\(subject) is unknown, because no member has answered")
        }
        return Set(versions).sorted().map { AdvisoryList(of: $0, in: AdvisoryUse(of: cluster)) }
    }
}
