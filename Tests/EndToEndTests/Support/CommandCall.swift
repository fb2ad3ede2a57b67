import Synchronization

@testable import Client
@testable import TestSupport

/// Runs a command line in the process of the test, because the start of a debug executable costs more than most commands.
///
/// `ManualTests` gives the same commands to the executable, and in `make soak` all tests do.
enum CommandCall {
    /// The commands that use nothing of their process but the session.
    private static let names: Set<String> = [
        "apply", "backup", "delete", "describe", "endpoints", "get", "inspect", "load", "migrate", "recover", "report",
        "restore", "scale", "top", "upgrade", "wait",
    ]

    /// Whether this command line needs no process of its own.
    static func isPossible(_ arguments: [String]) -> Bool {
        !Soak.isLong && ControllerFixture.otherBuild == nil && names.contains(arguments.first ?? "")
            && !arguments.starts(with: ["restore", "member"])
    }

    /// Runs the command to its end, and returns what the executable would have left.
    static func run(
        _ arguments: [String], environment: [String: String], timeout: Duration
    ) async throws -> ControllerFixture.Output {
        let texts = Mutex((output: "", errors: ""))
        let console = Console(
            output: { (text) throws(Console.OutputClosed) in texts.withLock { $0.output += text } },
            errors: { (text) throws(Console.OutputClosed) in texts.withLock { $0.errors += text } })
        let session = Session(console: console, environment: environment, workingDirectory: "/")
        let code = try await withThrowingTaskGroup(of: ExitCode?.self) { group in
            group.addTask { await Program().run(arguments, in: session) }
            group.addTask {
                try await Task.sleep(for: patience(timeout))
                return nil
            }
            defer { group.cancelAll() }
            return try await group.next() ?? nil
        }
        let (output, errors) = texts.withLock { $0 }
        guard let code else {
            throw TestSupportError("lodestone \(arguments.joined(separator: " ")) did not end: \(errors)")
        }
        return ControllerFixture.Output(status: Int32(code.rawValue), output: output, errors: errors)
    }
}
