import Glibc
import Model
import TestSupport

/// A module of the dashboard in Node.js, for the functions that draw nothing.
struct DashboardModule {
    private static let node = "/usr/bin/node"
    private static let folder = "\(Project.root)/Sources/Server/Dashboard/pages"

    static var canRun: Bool { access(node, X_OK) == 0 }

    let file: String

    /// Calls a JavaScript function for each input and returns the results; it has the module's exports as `page`.
    func map(_ inputs: [Value], _ function: String) async throws -> [Value] {
        // Node.js takes files for modules only beside such a package.json.
        let directory = try TemporaryDirectory("dashboard", holdsMembers: false)
        try writeTextFile(directory.file("package.json"), #"{"type": "module"}"#)
        for name in directoryEntries(Self.folder) {
            try writeFile(try readFile("\(Self.folder)/\(name)"), to: directory.file(name))
        }
        // Some modules use the document and start timers when they are loaded.
        let script = """
            globalThis.document = { baseURI: "http://127.0.0.1/ui/", addEventListener() {} };
            const page = await import("./\(file)");
            console.log(JSON.stringify(\(Value.array(inputs).json).map((input) => (\(function))(input))));
            process.exit(0);
            """
        try writeTextFile(directory.file("script.mjs"), script)
        let result = try await ChildProcess.run(Self.node, [directory.file("script.mjs")])
        withExtendedLifetime(directory) {}
        guard result.status == 0, let results = try Value(json: result.output).array else {
            throw TestSupportError("\(file) failed: \(result.errors)")
        }
        return results
    }
}
