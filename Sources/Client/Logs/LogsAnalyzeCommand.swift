import Glibc
import LogAnalysis
public import Model
import System
import Threads

/// `lodestone logs analyze`: shows slow and large requests, elections, slow disks and crashes from etcd's logs.
struct LogsAnalyzeCommand: Command {
    enum Format: String, OptionValue, CaseIterable {
        case table
        case json
    }

    var sources: [String] = []
    var cluster: String?
    var member: String?
    var since: PastTime?
    var until: PastTime?
    var analysis: LogAnalyzer.Options = LogAnalyzer.Options()
    var output: Format = .table
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "logs analyze"
    static let summary: String = "Find slow and large requests, elections, slow disks and crashes in etcd's logs"
    static let discussion: String = """
        The command reads the logs of etcd 3.4 to 3.7, as text or JSON, also compressed with gzip. Lines can have the
        prefixes of journald, syslog, Docker, containerd, CRI-O or "kubectl logs". Files need no controller. Of a Local
        cluster, the command reads the newest 8 MiB of each member. Lines that cannot be read are counted.

        etcd logs a request after 100 ms, and its client only after 300 ms (etcd 3.4: only with --log-level debug).
        A request with several lines counts once for each member that logs it. Under heavy load etcd drops repeated
        lines, so the figures are lower limits. Times without a zone are taken as UTC.

        To show the logs of a cluster that has the name "analyze", run "lodestone logs -- analyze".
        """
    static let operands: [Operand<LogsAnalyzeCommand>] = [
        Operand(
            "SOURCE", \.sources, completing: .files,
            "Log file, \"-\" for standard input, or the name of a Local cluster; standard input if not given")
    ]
    static let options: [CommandOption<LogsAnalyzeCommand>] =
        [
            CommandOption(
                "cluster", \.cluster, placeholder: "NAME", completing: .records(EtcdCluster.kind),
                "Local cluster whose logs are read, also if a file has its name"),
            CommandOption("member", \.member, placeholder: "NAME", "Member of the cluster; all if not given"),
            CommandOption(
                "since", \.since, "Start of the period, such as 2026-11-21T14:00:00Z, or 10m for 10 minutes ago"),
            CommandOption("until", \.until, "End of the period, in the same forms"),
            CommandOption("slow", \.analysis.slow, "Duration from which a request is slow"),
            CommandOption("large", \.analysis.large, "Size of request and response from which a request is large"),
            CommandOption("sort", \.analysis.order, "Figure by which the tables are sorted"),
            CommandOption("top", \.analysis.rows, "Number of rows of each table"),
            CommandOption("events", \.analysis.events, "Number of newest events"),
            CommandOption("output", short: "o", \.output, "Output format; use json in scripts"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone logs analyze orders --since 1h", "Analyze the last hour of a Local cluster."),
        CommandExample("lodestone logs analyze etcd.log etcd.log.1.gz --sort bytes", "Find the largest lists."),
        CommandExample(
            "lodestone logs analyze - -o json", "Read standard input, such as the output of journalctl or kubectl logs."
        ),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    private static let mostRows: Int = 10_000

    func complaint() -> String? {
        guard (1...Self.mostRows).contains(analysis.rows) else { return "--top: use 1 to \(Self.mostRows)" }
        guard (0...LogAnalyzer.mostEvents).contains(analysis.events) else {
            return "--events: use 0 to \(LogAnalyzer.mostEvents)"
        }
        if let since, let until, until.time < since.time { return "--until: the time is before that of --since" }
        if cluster != nil, !sources.isEmpty { return "\"--cluster\" cannot be used together with files" }
        return nil
    }

    func run(in session: Session) async throws -> ExitCode {
        var analysis = analysis
        (analysis.since, analysis.until) = (since?.time, until?.time)
        let reading: LogReading
        if let cluster {
            reading = try await read(cluster, analysis, in: session)
        } else if sources.count == 1, !File.exists(session.path(sources[0])),
            case let name = RecordName.bare(sources[0], of: EtcdCluster.kind),
            name != sources[0] || Self.isCluster(name, in: session)
        {
            reading = try await read(implied: name, analysis, in: session)
        } else {
            guard member == nil else { throw UsageError("\"--member\" needs a cluster", command: Self.name) }
            guard !sources.isEmpty || isatty(STDIN_FILENO) != 1 else {
                throw UsageError("SOURCE is missing: name a file or a cluster, or use a pipe", command: Self.name)
            }
            let files = (sources.isEmpty ? ["-"] : sources).map { LogFile(name: $0, path: session.path($0)) }
            reading = try await BlockingTask.run { [analysis] in
                try LogReading(files, LogAnalyzer(analysis, now: session.now()))
            }
        }
        switch output {
        case .json: try session.console.write(reading.report.document.prettyJSON + "\n")
        case .table:
            let text = LogReportText(report: reading.report, paint: session.console.paint)
            for line in text.lines { try session.console.print(line) }
        }
        for warning in reading.warnings { try session.warnOnce(warning) }
        guard reading.failures.isEmpty else { throw CommandFailure(reading.failures.joined(separator: "\n")) }
        return .success
    }

    /// Whether an argument is not a file, and can be the name of a cluster.
    private static func isCluster(_ name: String, in session: Session) -> Bool {
        name != "-" && !File.exists(session.path(name))
            && name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") }
    }

    /// Reads a cluster whose name may also be a mistyped file.
    private func read(
        implied name: String, _ analysis: LogAnalyzer.Options, in session: Session
    ) async throws -> LogReading {
        do {
            return try await read(name, analysis, in: session)
        } catch  where !(error is CancellationError) {
            try session.console.note("there is no file \"\(name)\", so it is taken as the name of a cluster")
            throw error
        }
    }

    private func read(_ cluster: String, _ analysis: LogAnalyzer.Options, in session: Session) async throws
        -> LogReading
    {
        let logs = ClusterLogs(cluster: cluster, member: member, connection: try await connection.connect(in: session))
        return try await logs.read(into: LogAnalyzer(analysis, now: session.now()))
    }
}

extension RequestOrder: OptionValue {}

extension ByteCount: OptionValue {
    /// Reads a size with or without a unit.
    public init?(argument: String) { self.init(argument) }
    public static var expectation: String { "a size such as 500Ki or 10Mi" }
    public static func likely(for text: String) -> String? { LikelyValue.size(text) }
    public static var placeholder: String { "SIZE" }
    /// The size with its largest whole unit.
    public var argument: String { description }
}
