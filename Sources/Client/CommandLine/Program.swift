import Build
import Diagnosis
import Manifests
import Model

/// The executable: selects the command, runs it, prints errors and returns the exit code.
public struct Program: Sendable {
    private let commands: [any Command.Type]
    private var shapes: [CommandShape] { commands.map { CommandShape($0) } }
    private var index: CommandIndex { CommandIndex(commands: commands) }

    /// The most lines of an error.
    private static let errorLines: Int = 50

    /// The commands that do not need the data directory of a controller.
    static let clientCommands: [any Command.Type] = [
        ApplyCommand.self, ConvertCommand.self, GetCommand.self, DescribeCommand.self, DeleteCommand.self,
        WatchCommand.self,
        EndpointsCommand.self, EditCommand.self, PatchCommand.self, DiffCommand.self, ScaleCommand.self,
        UpgradeCommand.self, CreateSecretCommand.self, LabelCommand.self, AnnotateCommand.self,
        EventsCommand.self, ExplainCommand.self, LogsCommand.self, KeysCommand.self, ValueCommand.self,
        ChangesCommand.self,
        LogsAnalyzeCommand.self,
        RestartCommand.self, MoveLeaderCommand.self, RemoveMemberCommand.self,
        DefragCommand.self, CompactCommand.self, AlarmListCommand.self, AlarmDisarmCommand.self,
        BackupCommand.self, BackupListCommand.self, BackupPruneCommand.self, BackupVerifyCommand.self,
        BackupDrillCommand.self, BackupKeyCommand.self, BackupSealCommand.self, RestoreCommand.self,
        RecoverCommand.self,
        RestoreKeysCommand.self, RestoreMemberCommand.self,
        UndeleteCommand.self, AcceptCommand.self,
        ImportCommand.self, NodeInviteCommand.self, NodeJoinCommand.self, NodeSyncCommand.self, AdoptCommand.self,
        ExposeCommand.self,
        MigrateCommand.self, MigrateListCommand.self, MigrateWatchCommand.self, MigrateApproveCommand.self,
        MigrateCancelCommand.self,
        MigrateRemoveCommand.self, MigrateRollbackCommand.self, MigrateFailoverCommand.self,
        FleetRolloutStartCommand.self, FleetRolloutListCommand.self, FleetRolloutStatusCommand.self,
        FleetRolloutPauseCommand.self,
        FleetRolloutResumeCommand.self, FleetRolloutApproveCommand.self, FleetRolloutSkipCommand.self,
        FleetRolloutAbortCommand.self, FleetRolloutRevertCommand.self,
        SnapshotInspectCommand.self, SnapshotSaveCommand.self,
        SnapshotVerifyCommand.self, SnapshotDiffCommand.self, SnapshotExportCommand.self,
        ReportCommand.self, StatusCommand.self, TopCommand.self,
        DashboardCommand.self, InspectCommand.self, WaitCommand.self, CheckCommand.self, CheckDiskCommand.self,
        AdviseCommand.self, AdvisoriesCommand.self, DiagnoseCommand.self,
        LoadCommand.self, HostInviteCommand.self, HostRemoveCommand.self,
        HostListCommand.self, HostCordonCommand.self, HostUncordonCommand.self, HostDrainCommand.self,
        BudgetCommand.self, BudgetSetCommand.self,
        VersionsCommand.self, EtcdAddCommand.self, EtcdListCommand.self, EtcdRemoveCommand.self,
        ControllerListCommand.self, ControllerRemoveCommand.self, ResourceReleaseCommand.self,
        NotifierTestCommand.self, NotifierSilenceCommand.self, NotifierUnsilenceCommand.self,
        TokenCreateCommand.self, TokenListCommand.self, TokenRevokeCommand.self, KubeconfigCommand.self,
        ContextListCommand.self, ContextUseCommand.self, ContextShowCommand.self,
        CompletionCommand.self, VersionCommand.self,
    ]

    /// Creates a program with the client commands and further ones, such as `controller`.
    public init(adding further: [any Command.Type] = []) {
        commands = further + Self.clientCommands
    }

    /// Runs a command line, given without the name of the program.
    public func run(_ arguments: [String], in session: Session) async -> ExitCode {
        let session = session.adaptedToPlugins
        do {
            return try await dispatch(arguments, in: session)
        } catch let error as Console.OutputClosed {
            guard let failure = error.failure else { return .success }
            return await report(failure, in: session)
        } catch {
            return await report(error, in: session)
        }
    }

    private func dispatch(_ arguments: [String], in session: Session) async throws -> ExitCode {
        // To complete `kubectl lodestone ...`, kubectl calls the program by another name.
        if session.program == .pluginCompletion { return try await complete(arguments, in: session) }
        let leading = LeadingOptions(arguments, commands: shapes)
        let words = leading.rest[...]
        switch words.first {
        case nil where arguments.isEmpty: return try showOverview(.usage, in: session)
        case nil: throw leading.unknown.map { unknown(option: $0) } ?? missingCommand(after: leading.words)
        case "--help", "-h": return try await help(words.contains("--all") ? ["--all"] : [], in: session)
        case "--version": return try await run(VersionCommand.self, leading.words + words.dropFirst(), in: session)
        case "help": return try await help(words.dropFirst(), in: session)
        case "__complete": return try await complete(Array(words.dropFirst()), in: session)
        default: break
        }
        guard let command = command(called: words) else {
            if let option = leading.unknown { throw unknown(option: option) }
            return try showFamily(words, isHelp: ["--help", "-h"].contains(words.dropFirst().first), in: session)
        }
        // These commands are older than their subcommands, so a line that fits only them names a cluster such as "list".
        if command.name.hasPrefix("\(RestoreCommand.name) ") || command.name.hasSuffix(" list"),
            let parent = self.command(called: words.prefix(1)),
            parse(command, leading.words + words.dropFirst(2), in: session) == nil,
            let common = parse(parent, leading.words + words.dropFirst(), in: session),
            // "restore keys --from-backup NAME --yes" lacks its cluster, and must not create one named "keys".
            command.name.hasSuffix(" list") || !common.isConfirmed && common.format == .table
        {
            return try await run(parent, leading.words + words.dropFirst(), in: session)
        }
        let rest = words.dropFirst(command.name.split(separator: " ").count)
        return try await run(command, leading.words + rest, in: session)
    }

    /// Runs `help COMMAND`, which is the same as `COMMAND --help`, `help --all`, `help --man` or `help --markdown SECTION`.
    private func help(_ words: ArraySlice<String>, in session: Session) async throws -> ExitCode {
        if words.isEmpty { return try showOverview(.success, in: session) }
        if ["--all", "-a"].contains(words.first) {
            try session.console.write(HelpText.text(of: index.sections, calledAs: session.program))
            return .success
        }
        if words.first == "--man" {
            try session.console.write(ManualPage(commands: commands).text(version: Version.current))
            return .success
        }
        if words.first == "--markdown" {
            try session.console.write(ReferenceSection(named: words.dropFirst().first).text(of: commands))
            return .success
        }
        guard let command = command(called: words) else { return try showFamily(words, isHelp: true, in: session) }
        return try await run(command, ["--help"], in: session)
    }

    /// Shows the commands whose names begin with a word, such as `snapshot`.
    private func showFamily(_ words: ArraySlice<String>, isHelp: Bool, in session: Session) throws -> ExitCode {
        let family = commands.filter { $0.name.hasPrefix("\(words.first ?? "") ") }
        guard !family.isEmpty else { throw unknown(command: words.first ?? "") }
        guard isHelp || words.count == 1 else { throw unknown(command: words.prefix(2).joined(separator: " ")) }
        try session.console.write(HelpText.text(of: [("Commands", family)], calledAs: session.program))
        return isHelp ? .success : .usage
    }

    private func showOverview(_ code: ExitCode, in session: Session) throws -> ExitCode {
        try session.console.write(HelpText.overview(of: index, calledAs: session.program))
        return code
    }

    /// Prints the possible completions of the last word, for shells.
    private func complete(_ words: [String], in session: Session) async throws -> ExitCode {
        let question = CompletionQuestion(words, commands: shapes, environment: session.environment)
        try session.console.write(await CompletionAnswer.answer(question, in: session).text)
        return .success
    }

    /// Returns the command with the longest name that the words begin with: `backup prune` wins over `backup`.
    private func command(called words: ArraySlice<String>) -> (any Command.Type)? {
        commands.filter { words.starts(with: $0.name.split(separator: " ").map(String.init)) }
            .max { $0.name.count < $1.name.count }
    }

    /// Returns the common options of a command line; nil if the command does not accept the line.
    private func parse<Root: Command>(_ command: Root.Type, _ arguments: [String], in session: Session)
        -> CommonOptions?
    {
        do {
            return try CommandParser<Root>.parse(arguments, environment: session.environment)?.common ?? CommonOptions()
        } catch {
            return nil
        }
    }

    private func run<Root: Command>(
        _ command: Root.Type, _ arguments: [String], in session: Session
    ) async throws -> ExitCode {
        guard let invocation = try CommandParser<Root>.parse(arguments, environment: session.environment) else {
            try session.console.write(
                HelpText.text(of: Root.self, subcommands: index.subcommands(of: Root.name), calledAs: session.program))
            return .success
        }
        do {
            return try await invocation.run(in: session)
        } catch let failure as NodeFailure where !failure.choices.isEmpty {
            let name: [String] = ["lodestone"] + Root.name.split(separator: " ").map(String.init)
            let lines: [String] = failure.choices.map { member in
                let command: ShellCommand = Self.selecting(member, in: name + arguments)
                return "for \(member.inert), run \(command)"
            }
            throw NodeFailure(([failure.description] + lines).joined(separator: "\n"), kind: failure.kind)
        }
    }

    /// The command with this value of `--member`, in place of any other.
    static func selecting(_ member: String, in words: [String]) -> ShellCommand {
        let kept: [String] = zip([""] + words, words).filter { before, word in
            before != "--member" && word != "--member" && !word.hasPrefix("--member=")
        }.map(\.1)
        return ShellCommand(arguments: kept + ["--member", member])
    }

    private func unknown(command name: String) -> UsageError {
        let meant: [String] = CommandSuggestion.commands(for: name, among: commands.map { $0.name })
        let choice: String = meant.map { "\"\($0)\"" }.joined(separator: " or ")
        return UsageError("unknown command \"\(name)\"" + (meant.isEmpty ? "" : "; did you mean \(choice)?"))
    }

    private func unknown(option name: String) -> UsageError {
        let names = name.hasPrefix("--") ? shapes.flatMap { shape in shape.options.map { "--\($0.name)" } } : []
        let suggestion = closestWord(to: name, among: names)
        return UsageError("unknown option \(name)" + (suggestion.map { "; did you mean \($0)?" } ?? ""))
    }

    private func missingCommand(after options: [String]) -> UsageError {
        UsageError("the command is missing after \"\(options.joined(separator: " "))\"")
    }

    /// Prints an error to standard error and returns its exit code.
    ///
    /// Each problem of a manifest has a line, up to `errorLines`; `FolderMistakes` has a limit of its own.
    private func report(_ error: any Error, in session: Session) async -> ExitCode {
        let code: ExitCode
        switch error {
        case is UsageError: code = .usage
        case is CancellationError: code = .interrupted
        case let mistakes as FolderMistakes: code = mistakes.code
        default: code = ExitCode(of: error) ?? (Task.isCancelled ? .interrupted : .failure)
        }
        do {
            if code == .interrupted {
                try session.console.note("interrupted")
            } else {
                let label = session.console.errorsAreTerminal ? session.console.paint(.red, "error:") : "error:"
                let message = session.program.adapted((error as? UsageError)?.message ?? "\(error)")
                for line in ErrorLimit.lines(of: message, atMost: error is FolderMistakes ? .max : Self.errorLines) {
                    try session.console.note("\(label) \(line)")
                }
                if let usage = error as? UsageError { try session.console.note(usage.advice(session.program)) }
            }
        } catch {
            // Standard error is closed. The exit code still shows the kind of failure.
            return code
        }
        return code
    }
}

/// An error with its own message and exit code.
public struct CommandFailure: Error, Sendable, Equatable, CustomStringConvertible {
    /// The message; several failures have a line each.
    public let description: String
    public let code: ExitCode

    public init(_ description: String, code: ExitCode = .failure) {
        self.description = description
        self.code = code
    }
}
