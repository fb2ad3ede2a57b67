import Glibc
import TestSupport

/// A client that shares no code with Lodestone, as a process whose output a test reads.
final class Program {
    private let directory: TemporaryDirectory
    private let process: ChildProcess

    init(_ command: [String]) async throws {
        directory = try TemporaryDirectory("client", holdsMembers: false)
        process = try await ChildProcess.start(
            command[0], Array(command.dropFirst()), output: directory.file("out"), errors: directory.file("errors"))
    }

    deinit { process.signal(SIGKILL) }

    /// The command for a script of `Tests/Rigs/Verifier`.
    static func python(_ script: String, _ arguments: [String]) -> [String] {
        ["/usr/bin/python3", "-B", "\(Project.root)/Tests/Rigs/Verifier/\(script)"] + arguments
    }

    /// The command for the etcdctl of a release.
    static func etcdctl(_ version: RealEtcd.Version, at url: String, _ arguments: [String]) -> [String] {
        ["\(version.directory ?? "")/etcdctl", "--endpoints", url, "--dial-timeout=3m", "--command-timeout=3m"]
            + arguments
    }

    /// The whole lines that it has printed.
    var lines: [String] {
        (readTextFile(directory.file("out")) ?? "").split(separator: "\n", omittingEmptySubsequences: false)
            .dropLast().map(String.init)
    }

    var errors: String { readTextFile(directory.file("errors")) ?? "" }

    /// Waits for the end, and returns the exit code.
    func end() async throws -> Int32 { try await process.waitForExit(timeout: .seconds(300)) }

    /// Waits until the lines meet a condition.
    func wait(_ what: String, _ condition: ([String]) -> Bool) async throws {
        try await eventually(what, timeout: .seconds(60), poll: .milliseconds(50)) {
            guard condition(lines) else { throw TestSupportError("\(lines.suffix(5)) \(errors.suffix(600))") }
            return true
        }
    }
}
