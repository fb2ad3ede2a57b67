import Glibc
import Model
import System
import Threads

/// A program that runs to its end: a credential program or an editor.
package struct Subprocess: Sendable {
    /// The standard input of the program.
    package enum Input: Sendable {
        case nothing
        /// The standard input of this process.
        case inherited
    }

    package struct Ending: Sendable {
        /// The exit code; for a program killed by a signal, 128 plus the number of the signal, as in shells.
        package let code: Int32
        /// The standard output.
        package let output: [UInt8]
    }

    /// The reason why a program did not run to its end.
    ///
    /// The name of the program goes before this text.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    private let program: String
    private let arguments: [String]
    private let environment: [String: String]
    private let directory: String

    /// Creates a program from a path, or from a name that is searched in the `PATH` of `environment`.
    package init(_ program: String, _ arguments: [String], environment: [String: String], directory: String) {
        self.program = program
        self.arguments = arguments
        self.environment = environment
        self.directory = directory
    }

    /// Runs the program and returns its standard output.
    ///
    /// Its standard error is that of this process.
    ///
    /// The program is killed at the time limit, if the task is cancelled, and if it prints more than 1 MiB.
    package func output(input: Input, limit: Duration) async throws(Failure) -> Ending {
        try await run(input, limit) { program in
            let (ending, output) = try program.run(timeout: limit)
            return Ending(code: ending.shellCode, output: output)
        }
    }

    /// Runs the program with the terminal of this process, without a time limit.
    package func run() async throws(Failure) -> Int32 { try await run(.inherited, .zero) { try $0.run().shellCode } }

    private func run<Result: Sendable>(
        _ input: Input, _ limit: Duration, _ body: @escaping @Sendable (ChildProgram) throws -> Result
    ) async throws(Failure) -> Result {
        guard let path = executable else { throw Failure(description: "is not installed") }
        let found = ChildProgram(
            path: path, arguments: [program] + arguments, environment: environment.map { "\($0)=\($1)" }.sorted(),
            .attached(readsInput: input == .inherited))
        do {
            return try await BlockingTask.run { try body(found) }
        } catch let error as SystemError {
            switch (error.call, error.code) {
            case ("run", ECANCELED): throw Failure(description: "was interrupted")
            case ("run", ETIMEDOUT): throw Failure(description: "did not end within \(limit.goText)")
            case ("run", _): throw Failure(description: "printed more than \(ChildProgram.outputLimit >> 20) MiB")
            default: throw Failure(description: "cannot be run: \(error.reason.lowercased())")
            }
        } catch {
            throw Failure(description: "cannot be run: \(error)")
        }
    }

    /// The path of the executable; nil if it does not exist.
    private var executable: String? {
        if program.contains("/") {
            let path = program.hasPrefix("/") ? program : "\(directory)/\(program)"
            return File.exists(path) ? path : nil
        }
        return environment["PATH", default: "/usr/local/bin:/usr/bin:/bin"].split(separator: ":").lazy
            .map { "\($0)/\(program)" }.first { access($0, X_OK) == 0 && !File.isDirectory($0) }
    }
}

extension ChildProgram.Ending {
    fileprivate var shellCode: Int32 {
        switch self {
        case .code(let code): code
        case .signal(let signal): 128 + signal
        case .unknown: -1
        }
    }
}
