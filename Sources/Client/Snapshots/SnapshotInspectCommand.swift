import Archive
import Etcd
import Model

/// `lodestone snapshot inspect`: shows the content of a database file.
struct SnapshotInspectCommand: Command {
    var file = ""
    var depth = 2
    var prefixes = 20
    var largest = 10
    var output = OutputFormat.table
    var reading = SnapshotOptions()

    static let name = "snapshot inspect"
    static let summary = "Show the content of a snapshot or a stored backup"
    static let discussion = """
        The command needs neither etcd nor a controller. It also reads the database of a stopped member, which has no
        checksum: member/snap/db in its data directory. The size of a key includes its newest value. The exit code is 3
        if the file is damaged.
        """
    static let operands: [Operand<SnapshotInspectCommand>] = [
        Operand("FILE", \.file, "Snapshot, stored object of a backup, or database of a stopped member")
    ]
    static let options: [CommandOption<SnapshotInspectCommand>] =
        [
            CommandOption(
                "depth", \.depth,
                "Number of path elements in a prefix: with 2, keys are grouped as /registry/pods/ and /registry/leases/"
            ),
            CommandOption("prefixes", \.prefixes, "Maximum number of prefixes to show, the largest first"),
            CommandOption("largest", \.largest, "Number of the largest keys to show"),
            CommandOption("output", short: "o", \.output, only: [.table, .json, .yaml], "Output format"),
        ] + SnapshotOptions.options.map { $0.within(\.reading) }
    static let examples = [
        CommandExample("lodestone snapshot inspect snapshot.db", "Show the content of a snapshot."),
        CommandExample(
            "lodestone snapshot inspect snapshot.db --depth 3 -o json",
            "Print the content as JSON, grouped by Kubernetes namespace."),
    ]
    static let exitCodes = [ExitCode.findings]

    func complaint() -> String? {
        depth >= 1 && prefixes >= 0 && largest >= 0
            ? nil : "--depth must be at least 1; --prefixes and --largest must not be negative"
    }

    var endsWithVerdict: Bool { true }

    func run(in session: Session) async throws -> ExitCode {
        do {
            let snapshot = try await reading.open(file, in: session)
            let report = try await SnapshotReport.read(
                snapshot, file: file, depth: depth, prefixes: prefixes, largest: largest)
            if output.isDocument {
                try session.console.write(output.text(of: report.encoded))
            } else {
                for line in report.lines(session.console.paint) { try session.console.print(line) }
            }
            return report.checksum == .wrong ? .findings : .success
        } catch  where SnapshotOptions.isDamage(error) {
            throw CommandFailure("\(error)", code: .findings)
        }
    }
}
