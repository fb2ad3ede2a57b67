import Model

/// `lodestone etcd list`: shows the releases of etcd that were added.
struct EtcdListCommand: Command {
    var output: OutputFormat = .table
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "etcd list"
    static let summary: String = "List the releases of etcd that were added"
    static let discussion: String = """
        MACHINES counts those that have fetched a release, and CLUSTERS those that keep it from being removed. An archive
        is Missing if the controller that answers lacks it, for example after a restore of the controller. Unless another
        controller has it, add it again. Versions that are installed on machines are in "lodestone get etcdhosts -o wide".
        """
    static let options: [CommandOption<EtcdListCommand>] =
        [CommandOption("output", short: "o", \.output, "Output format")]
        + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone etcd list -o wide", "List the releases with their checksums.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        let archives = try await client.releaseArchives()
        let records: [EtcdRelease] = try await client.records(RecordQuery(EtcdRelease.kind, namespace: nil))
        let hosts: [EtcdHost] = try await client.records(RecordQuery(EtcdHost.kind, namespace: nil))
        let use = ReleaseUse(
            clusters: try await client.records(RecordQuery(EtcdCluster.kind, namespace: nil)), hosts: hosts)
        let releases = records.map(\.spec).sorted {
            (EtcdVersion($0.version) ?? EtcdVersion(0, 0, 0), $0.architecture)
                < (EtcdVersion($1.version) ?? EtcdVersion(0, 0, 0), $1.architecture)
        }
        let isWide = output == .wide
        var table = TextTable(
            ["VERSION", "ARCHITECTURE", "SIZE", "ARCHIVE", "MACHINES", "CLUSTERS"] + (isWide ? ["SHA-256"] : []))
        var documents: [Value] = []
        for release in releases {
            let machines = hosts.filter { $0.status.fetchedReleases[release.version] == release.sha256 }
            let (clusters, isStored) = (use.users(of: release), archives.contains(release.sha256))
            let cells =
                [release.version, release.architecture, release.size.rounded, isStored ? "Stored" : "Missing"]
                + ["\(machines.count)", "\(clusters.count)"] + (isWide ? [release.sha256] : [])
            table.add(cells.map { .init($0) })
            var document = release.encoded
            document["stored"] = .bool(isStored)
            document["machines"] = .array(machines.map { .string($0.metadata.name) })
            document["clusters"] = .array(clusters.map { .string($0.displayName) })
            documents.append(document)
        }
        switch output {
        case .json, .yaml: try session.console.write(output.text(of: ["releases": .array(documents)]))
        case .name: for release in releases { try session.console.print(release.name) }
        case .table where releases.isEmpty, .wide where releases.isEmpty:
            try session.console.note("No release was added; see \"lodestone etcd add --help\".")
        case .table, .wide: for line in table.lines(session.console.paint) { try session.console.print(line) }
        }
        return .success
    }
}
