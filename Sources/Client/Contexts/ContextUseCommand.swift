import Glibc
import Manifests
import Model
import Pods
import System

/// `lodestone context use`: changes the current context of a kubeconfig.
struct ContextUseCommand: Command {
    var context = ""
    var kubeconfig = KubeconfigOption()
    var isDryRun: Bool = false

    static let name = "context use"
    static let summary = "Set the current context of the kubeconfig"
    static let discussion = """
        The command changes only the line current-context in the kubeconfig that other commands read. kubectl uses the
        same line. To use another context for one command, give --context instead.
        """
    static let operands: [Operand<ContextUseCommand>] = [
        Operand("CONTEXT", \.context, completing: .contexts, "Name of the context, see \"lodestone context list\"")
    ]
    static let options: [CommandOption<ContextUseCommand>] =
        [CommandOption("dry-run", \.isDryRun, "Show which file would change, but change nothing")]
        + KubeconfigOption.options.map { $0.within(\.kubeconfig) }
    static let examples = [
        CommandExample("lodestone context use production", "Use the context \"production\" from now on.")
    ]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let sets = try KubeconfigSet.all(named: kubeconfig.file, in: session)
        guard let first = sets.first else { throw KubeconfigPlace.nothing(in: session) }
        guard first.entries.entry(.contexts, context) != nil else {
            if let other = sets.first(where: { $0.entries.entry(.contexts, context) != nil }) {
                throw CommandFailure(
                    "the context \"\(context)\" is in \(other.files[0].shownAs), but commands in this directory read "
                        + "\(first.files[0].shownAs) first; give --context \(shell: context) with each command, or set "
                        + "LODESTONE_KUBECONFIG=\(other.files[0].shownAs)", code: .unreachable)
            }
            _ = try KubeconfigSet.find(named: kubeconfig.file, context: context, in: session)
            return .failure
        }
        // As in kubectl: the file that sets the current context now, otherwise the first file.
        let file = first.entries.current?.file ?? first.files[0]
        if !isDryRun { try CurrentContext(file: file).write(context) }
        session.result?.add(["context": .string(context), "file": .string(file.shownAs)])
        try session.console.print("current context set to \(context) (\(file.shownAs))\(isDryRun ? " (dry run)" : "")")
        return .success
    }
}

/// The line `current-context` of a kubeconfig.
struct CurrentContext {
    let file: KubeconfigFile

    /// Sets the current context.
    ///
    /// The rest of the file stays unchanged, with its comments, if it is block-style YAML.
    func write(_ name: String) throws {
        let text: String
        do {
            text = try Files.untrimmedText(file.path)
        } catch {
            throw file.failure("cannot be read: \(error.reason)")
        }
        var wanted = try file.read() ?? [:]
        wanted["current-context"] = .string(name)
        let line = "current-context: \(Value.string(name).json)"
        // CR LF, as Windows saves the file, is a single character.
        let end: Character = text.contains("\r\n" as Character) ? "\r\n" : "\n"
        var lines = text.split(separator: end, omittingEmptySubsequences: false).map(String.init)
        if let index = lines.firstIndex(where: { $0.hasPrefix("current-context:") }) {
            lines[index] = line
        } else {
            if lines.last == "" { lines.removeLast() }
            lines += [line, ""]
        }
        let edited = lines.joined(separator: String(end))
        // If the edited line does not give the wanted content, the whole file is rewritten. This happens with JSON.
        let isRight = (try? YAML.documents(Array(edited.utf8)).first) == wanted
        do throws(FileError) {
            try Files.rewrite(file.path, with: Array((isRight ? edited : wanted.yaml).utf8))
        } catch {
            throw file.failure("cannot be written: \(error.reason)")
        }
    }
}
