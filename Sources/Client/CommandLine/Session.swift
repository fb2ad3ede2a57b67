import Glibc
import Manifests
public import Model
import NodeReading
public import System

/// The environment of a command: console, environment variables, working directory and clock.
public struct Session: Sendable {
    /// The console for results and messages.
    public let console: Console
    public let environment: [String: String]
    /// The directory for relative paths.
    public let workingDirectory: String
    /// The name by which the program was called.
    public let program: ProgramName
    public let now: @Sendable () -> Timestamp
    /// The long names of the options on the command line, without those that environment variables set.
    private(set) var givenOptions: Set<String> = []
    /// Takes the result for `-o json` and `-o yaml`; nil for text, and in a command with formats of its own.
    public private(set) var result: CommandResult?
    /// The machine on which commands may look for an etcd; only the session of the process has one by itself.
    var machine: NodeFiles?
    private let warnings = WarningHistory()
    private let input: @Sendable () throws(FileError) -> [UInt8]

    public init(
        console: Console, environment: [String: String] = [:], workingDirectory: String,
        program: ProgramName = .lodestone, now: @escaping @Sendable () -> Timestamp = { Timestamp.now },
        input: @escaping @Sendable () throws(FileError) -> [UInt8] = { () throws(FileError) in [] }
    ) {
        self.console = console
        self.environment = environment
        self.workingDirectory = workingDirectory
        self.program = program
        self.now = now
        self.input = input
    }

    public static func process() -> Session {
        let environment = Self.processEnvironment()
        let directory = getcwd(nil, 0)
        defer { free(directory) }
        var session: Session = Session(
            console: .standard(environment: environment), environment: environment,
            workingDirectory: directory.map { String(cString: $0) } ?? "/",
            program: ProgramName(path: CommandLine.arguments.first ?? ""),
            input: { () throws(FileError) in
                try Files.read(descriptor: STDIN_FILENO, named: "stdin", limit: 16 << 20)
            })
        session.machine = NodeFiles()
        return session
    }

    /// Returns the session with the colours that `--color` selects.
    func coloured(_ colour: CommonOptions.Colour) -> Session { with(console: console.coloured(colour)) }

    /// Returns the session of a command line with these options.
    func given(_ options: Set<String>) -> Session {
        var session = self
        session.givenOptions = options
        return session
    }

    /// Returns the session whose JSON output passes through a template.
    func applying(_ template: OutputTemplate) -> Session {
        with(console: console.filtered(by: TemplateFilter(template)))
    }

    /// Returns the session of a command whose standard output is a result; its text goes to standard error or nowhere.
    func collecting(_ result: CommandResult, keepingText keepsText: Bool) -> Session {
        var session = with(console: console.withoutOutput(keepingText: keepsText))
        session.result = result
        return session
    }

    /// The session for a command that changes several records: it continues if the reader closes the output.
    var forSeveralChanges: Session { with(console: console.forSeveralChanges) }

    /// The session without any output.
    var silent: Session { with(console: Console.silent) }

    /// The session without `LODESTONE_KUBECONFIG` and `LODESTONE_NAMESPACE` if kubectl called the program.
    ///
    /// A plugin of kubectl uses the same server and namespace as kubectl.
    var adaptedToPlugins: Session {
        guard program != .lodestone else { return self }
        return with(
            environment: environment.filter { !["LODESTONE_KUBECONFIG", "LODESTONE_NAMESPACE"].contains($0.key) })
    }

    private func with(console: Console? = nil, environment: [String: String]? = nil) -> Session {
        var session = Session(
            console: console ?? self.console, environment: environment ?? self.environment,
            workingDirectory: workingDirectory, program: program, now: now, input: input
        ).given(givenOptions)
        session.machine = machine
        session.result = result
        return session
    }

    public func readInput() throws(FileError) -> [UInt8] { try input() }

    /// Whether kubectl called the program, which then uses the same server as kubectl.
    var isPlugin: Bool { program != .lodestone }

    /// Prints a warning to standard error, unless this session has already printed it.
    func warnOnce(_ warning: String) throws {
        guard warnings.add(warning) else { return }
        let label = console.errorsAreTerminal ? console.paint(.yellow, "warning:") : "warning:"
        try console.note("\(label) \(ErrorLimit.shortened(warning))")
    }

    /// Prints what a restored state leaves out, and what limits its proof, with one line for each sentence.
    func warn(ofState sentences: [String]) throws {
        for sentence in sentences { try warnOnce(sentence) }
    }

    /// Returns an absolute path; a relative one begins at the working directory.
    package func path(_ path: String) -> String {
        path.hasPrefix("/") ? path : "\(workingDirectory)/\(path)"
    }

    /// Reads the environment variables of the process from `/proc/self/environ`.
    private static func processEnvironment() -> [String: String] {
        var variables: [String: String] = [:]
        guard let bytes = try? Files.read("/proc/self/environ", limit: 16 << 20) else { return variables }
        for entry in bytes.split(separator: 0) {
            let parts = entry.split(separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2 else { continue }
            variables[String(decoding: parts[0], as: UTF8.self)] = String(decoding: parts[1], as: UTF8.self)
        }
        return variables
    }
}
