import Model

/// `lodestone etcd remove`: removes a release of etcd from the controller and from the machines.
struct EtcdRemoveCommand: Command {
    var version: String = ""
    var architecture: String?
    var isDryRun: Bool = false
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "etcd remove"
    static let summary: String = "Remove a release of etcd that no cluster uses"
    static let discussion: String = """
        The controllers delete the archive, and the machines delete the programs that they have fetched. The command is
        refused while a cluster runs the release or is changing from or to it, or a rollout may need it. Backups and
        deleted clusters do not count: to restore one with this version, add the release again.
        """
    static let operands: [Operand<EtcdRemoveCommand>] = [Operand("VERSION", \.version, "Version, such as 3.5.30")]
    static let options: [CommandOption<EtcdRemoveCommand>] =
        [
            CommandOption(
                "architecture", \.architecture, placeholder: "NAME",
                "Only the archive for this architecture, such as arm64"),
            CommandOption("dry-run", \.isDryRun, "Let the controller check the request; nothing is removed"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone etcd remove 3.5.16", "Remove the archives of a release for all architectures.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let client = try await connection.connect(in: session).client
        _ = try await client.releaseArchives()
        let all: [EtcdRelease] = try await client.records(RecordQuery(EtcdRelease.kind, namespace: nil))
        let wanted = String(version.trimmingPrefix("v"))
        let chosen = all.map(\.spec).filter {
            [$0.version, $0.name].contains(wanted) && [nil, $0.architecture].contains(architecture)
        }
        guard !chosen.isEmpty else {
            let kind = architecture.map { " for \($0.inert)" } ?? ""
            throw CommandFailure("etcd \(wanted.inert)\(kind) was not added; see \"lodestone etcd list\"")
        }
        // If one archive is in use, none is removed.
        for isTrial in [true, false] {
            for release in chosen {
                _ = try await client.delete(
                    RecordQuery(EtcdRelease.kind, namespace: nil, name: release.name), dryRun: isTrial || isDryRun)
                if !isTrial {
                    try session.console.print(
                        "etcd \(release.version) for \(release.architecture) removed\(isDryRun ? " (dry run)" : "")")
                }
            }
        }
        return .success
    }
}
