import Model

/// `lodestone versions`: shows which releases of etcd run where.
struct VersionsCommand: Command {
    var output: OutputFormat = .table
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "versions"
    static let summary: String = "Show which releases of etcd run where, their known defects, and the best upgrade"
    static let discussion: String = """
        The overview covers all namespaces in which you may list clusters, unless --namespace selects one. It counts the
        defects that apply or may apply to the clusters; serious ones can damage data, end members or open them to
        attackers. With -o wide, it names all clusters and defects. The list of defects is part of the controller's release.

        The upgrade leads to the newest release of the same minor version. It leads to the next minor version if that
        ends more serious defects, or if the present one gets no fixes any more.
        """
    static let options: [CommandOption<VersionsCommand>] =
        [CommandOption("output", short: "o", \.output, only: [.table, .wide, .json, .yaml], "Output format")]
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone versions", "Show the releases of the fleet."),
        CommandExample("lodestone versions -n shop -o wide", "Show all clusters and defects of one namespace."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        let document: Value = try await client.json(
            "GET", "/versions", connection.namespace.map { [("namespace", $0)] } ?? [])
        guard !output.isDocument else {
            try session.console.write(output.text(of: document))
            return .success
        }
        let overview: FleetVersions = try FleetVersions.read(answer: document)
        for line in VersionsText(overview: overview, isWide: output == .wide).lines(session.console.paint) {
            try session.console.print(line)
        }
        return .success
    }
}
