import Glibc
import Model
import System
import Transport

/// `lodestone diagnose`: writes one archive about a cluster, for a ticket.
struct DiagnoseCommand: Command {
    var cluster: String = ""
    var file: String?
    var since: PastTime?
    var skipsProfiles: Bool = false
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "diagnose"
    static let summary: String = "Write an archive for a ticket: report, records, events, logs, metrics and profiles"
    static let discussion: String = """
        The archive has no Secrets and no values of keys; tokens and passwords are removed from logs and flags. It has
        names of keys and users, and addresses. Only its owner can read it, and it never replaces a file.

        Members with --enable-pprof give a heap profile, a goroutine profile and a CPU profile of 5 seconds. The archive
        also has the profiles that this controller kept when the check "skew" found a leak. Only Local clusters have logs.

        The command also succeeds if members are down or you lack some rights. The file index.txt in the archive lists
        what is missing, and why.
        """
    static let operands: [Operand<DiagnoseCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster"),
        Operand("FILE", \.file, "Path of the new file; CLUSTER-TIME.tar.gz if not given"),
    ]
    static let options: [CommandOption<DiagnoseCommand>] =
        [
            CommandOption(
                "since", \.since, "Time or age of the oldest log line, such as 2h; without it, up to 8 MiB a member"),
            CommandOption("no-profiles", \.skipsProfiles, "Do not ask the members for new profiles"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone diagnose orders", "Write the archive to the working directory."),
        CommandExample("lodestone diagnose orders ticket.tar.gz --since 2h", "Include only the logs of two hours."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func complaint() -> String? {
        if let since, since.age < .seconds(1) { return "--since: use a time of at least 1s ago, such as 2h" }
        return nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let now = session.now()
        let directory = "\(cluster.prefix(63))-\(now.description.filter { $0 != "-" && $0 != ":" })"
        let file = file ?? "\(directory).tar.gz"
        let path = session.path(file)
        func requireNewFile() throws {
            guard access(path, F_OK) != 0 else { throw CommandFailure("\(file) exists already; name a new file") }
        }
        try requireNewFile()
        let connection = try await connection.connect(in: session)
        let document = try await connection.client.get(
            RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster))
        let archive = await TicketCollector(
            client: connection.client, document: document, cluster: try EtcdCluster(answer: document),
            since: since?.age,
            takesProfiles: !skipsProfiles, now: now
        ).archive(in: directory)
        try Task.checkCancellation()
        guard let bytes = Gzip.file(of: archive.tar) else {
            throw CommandFailure("the archive is larger than 1 GiB; use --since")
        }
        try requireNewFile()
        try Files.writePrivate(path, bytes)
        session.result?.add([
            "file": .string(file), "size": .integer(Int64(bytes.count)),
            "missing": .array(archive.missing.map { ["path": .string($0.path), "reason": .string($0.note)] }),
        ])
        var reasons: Set<String> = []
        for entry in archive.missing where reasons.insert(entry.note).inserted {
            let others = archive.missing.count { $0.note == entry.note } - 1
            try session.console.note(
                "not collected: \(entry.path)\(others > 0 ? " and \(others) more" : ""): \(entry.note)")
        }
        try session.console.print(
            "\(file) is written: \((archive.entries.count - archive.missing.count).counted("file")), \(archive.missing.count) not "
                + "collected, \(ByteCount(Int64(bytes.count)).rounded)")
        return .success
    }
}
