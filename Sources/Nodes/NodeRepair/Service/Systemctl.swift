import Diagnosis
import Model
import Programs

/// Gives orders to systemd.
struct Systemctl: Sendable {
    let environment: [String: String]

    /// Returns the output.
    @discardableResult
    func run(_ arguments: String...) async throws -> String {
        let line: ShellCommand = ShellCommand(arguments: ["systemctl"] + arguments)
        let program: Subprocess = Subprocess(
            "/bin/sh", ["-c", "exec \(line.line) 2>&1"], environment: environment, directory: "/")
        let ending: Subprocess.Ending
        do {
            ending = try await program.output(input: .nothing, limit: .seconds(180))
        } catch {
            throw NodeFailure("\(line) \(error)")
        }
        let output: String = String(decoding: ending.output, as: UTF8.self)
        guard ending.code == 0 else { throw NodeFailure("\(line) failed (\(output.trimmed.inert))") }
        return output
    }

    func state(of unit: String) async throws -> UnitState {
        var properties: [String: String] = [:]
        let names: String = UnitState.properties.joined(separator: ",")
        for line in try await run("show", "--property", names, "--", unit).split(separator: "\n") {
            let key: Substring = line.prefix { $0 != "=" }
            properties[String(key)] = String(line.dropFirst(key.count + 1))
        }
        return UnitState(unit, properties: properties)
    }
}
