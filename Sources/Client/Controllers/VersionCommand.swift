import Build
import Model

/// `lodestone version`: shows the versions of this program and of the controller.
struct VersionCommand: Command {
    var isClientOnly = false
    var output = OutputFormat.table
    var connection = ConnectionOptions()

    static let name = "version"
    static let summary = "Show the version and commit of this program and of the controller"
    static let options: [CommandOption<VersionCommand>] =
        [
            CommandOption("client", \.isClientOnly, "Show only the version of this program"),
            CommandOption("output", short: "o", \.output, "Output format"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [CommandExample("lodestone version", "Show both versions.")]

    func run(in session: Session) async throws -> ExitCode {
        var versions: Value = ["client": .string(Version.current), "clientCommit": .string(Version.commit)]
        if Version.isQuickBuild { versions["clientBuild"] = "quick" }
        if !isClientOnly {
            let controller = try await controllerVersion(in: session)
            versions["controller"] = controller.map { .string($0.number) } ?? .null
            if let commit = controller?.commit, !commit.isEmpty { versions["controllerCommit"] = .string(commit) }
        }
        if output.isDocument {
            try session.console.write(output.text(of: versions))
        } else {
            try session.console.print("lodestone \(Version.current)")
            if let controller = versions["controller"]?.string { try session.console.print("controller \(controller)") }
            try session.console.print("commit \(Version.commit)")
            if let commit = versions["controllerCommit"]?.string, commit != Version.commit {
                try session.console.print("commit \(commit) (controller)")
            }
            if Version.isQuickBuild { try session.console.print("quick build; \"make release\" builds a faster one") }
        }
        return .success
    }

    /// Asks the controller for its version.
    ///
    /// - Returns: its answer. It is nil if no controller is configured, and after a warning if the request failed: this
    ///   program can always show its own version.
    private func controllerVersion(in session: Session) async throws -> (number: String, commit: String)? {
        do {
            return try await connection.connect(in: session).client.version()
        } catch let error as APIError where error == KubeconfigPlace.nothing(in: session) {
            return nil
        } catch {
            try Task.checkCancellation()
            try session.warnOnce("the version of the controller is unknown: \(error)")
            return nil
        }
    }
}
