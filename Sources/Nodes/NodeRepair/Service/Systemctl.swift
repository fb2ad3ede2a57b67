import Diagnosis
import Model
import Programs

/// Gives orders to systemd.
struct Systemctl: Sendable {
    let environment: [String: String]

    func run(_ arguments: String...) async throws {
        let line: ShellCommand = ShellCommand(arguments: ["systemctl"] + arguments)
        let program: Subprocess = Subprocess(
            "/bin/sh", ["-c", "exec \(line.line) 2>&1"], environment: environment, directory: "/")
        let ending: Subprocess.Ending
        do {
            ending = try await program.output(input: .nothing, limit: .seconds(180))
        } catch {
            throw NodeFailure("\(line) \(error)")
        }
        guard ending.code == 0 else {
            throw NodeFailure("\(line) failed (\(String(decoding: ending.output, as: UTF8.self).trimmed.inert))")
        }
    }
}
