import Model
import Pods

/// The kubeconfig option of commands that do not connect to a controller.
struct KubeconfigOption: Sendable {
    /// The file; if not given, the files in the usual places.
    var file: String?

    static let options: [CommandOption<KubeconfigOption>] = [
        CommandOption(
            "kubeconfig", \.file, placeholder: "FILE", environment: "LODESTONE_KUBECONFIG",
            "Kubeconfig to read; the files in the usual places if not given")
    ]
}

/// `lodestone context list`: lists the contexts of all kubeconfigs.
struct ContextListCommand: Command {
    var kubeconfig = KubeconfigOption()
    var output = OutputFormat.table

    static let name = "context list"
    static let summary = "List contexts with their server, user, namespace and file"
    static let discussion = """
        A star marks the context in use; commands use it unless --context names another one. If several files have a
        context with the same name, only the first is used and listed. The command sends no request. The list can
        include contexts of kubectl for servers that are not Lodestone controllers; other commands reject these servers.
        """
    static let options: [CommandOption<ContextListCommand>] =
        [CommandOption("output", short: "o", \.output, only: [.table, .name, .json, .yaml], "Output format")]
        + KubeconfigOption.options.map { $0.within(\.kubeconfig) }
    static let examples = [CommandExample("lodestone context list", "List the possible values of --context.")]
    static let exitCodes = [ExitCode.unreachable]

    func run(in session: Session) async throws -> ExitCode {
        let sets = try KubeconfigSet.all(named: kubeconfig.file, in: session)
        guard !sets.isEmpty else { throw KubeconfigPlace.nothing(in: session) }
        // Without a valid current context no row is marked.
        let used = try? KubeconfigSet.find(named: kubeconfig.file, context: nil, in: session)
        var table = TextTable(["IN USE", "NAME", "SERVER", "USER", "NAMESPACE", "FILE"])
        var seen: Set<String> = []
        var documents: [Value] = []
        for set in sets {
            for entry in set.entries.contexts where seen.insert(entry.name).inserted {
                if output == .name {
                    try session.console.print(entry.name)
                    continue
                }
                let isUsed = set.place == used?.place && entry.name == set.entries.current?.name
                let cluster = set.entries.entry(.clusters, entry.content["cluster"]?.string ?? "")
                documents.append([
                    "name": .string(entry.name), "inUse": .bool(isUsed),
                    "server": cluster?.content["server"] ?? Value.null, "user": entry.content["user"] ?? Value.null,
                    "namespace": .string(entry.content["namespace"]?.string ?? "default"),
                    "file": .string(entry.file.shownAs),
                ])
                table.add([
                    .init(isUsed ? "*" : ""), .init(entry.name, isUsed ? .bold : nil),
                    .init(cluster?.content["server"]?.string ?? "-"), .init(entry.content["user"]?.string ?? "-"),
                    .init(entry.content["namespace"]?.string ?? "default"), .init(entry.file.shownAs),
                ])
            }
        }
        if output.isDocument { try session.console.write(output.text(of: ["contexts": .array(documents)])) }
        if output == .table {
            for line in table.lines(session.console.paint) { try session.console.print(line) }
        }
        return .success
    }
}
