package import Diagnosis
import EtcdSettings
import Glibc
import Model
import System

/// Asks the running systemd about its units; it changes nothing, and blocks the thread for the call.
///
/// It runs `systemctl`, which also works for root on a machine without D-Bus, where `busctl` does not.
package struct Systemd: Sendable {
    /// The properties of one unit, as `systemctl show` prints them.
    package struct Properties: Sendable {
        private var values: [String: [String]] = [:]

        init(_ text: Substring) {
            for line in text.split(separator: "\n") {
                guard let sign = line.firstIndex(of: "=") else { continue }
                values[String(line[..<sign]), default: []].append(String(line[sign...].dropFirst()))
            }
        }

        /// The value; nil if it is empty, or if this version of systemd lacks the property.
        package subscript(name: String) -> String? { lines(name).last }

        /// The values of a property that has a line for each, such as `EnvironmentFiles`.
        package func lines(_ name: String) -> [String] { values[name, default: []].filter { !$0.isEmpty } }

        /// The items of a list, such as `RequiredBy` or `Environment`, without their quotes.
        package func list(_ name: String) -> [String] { lines(name).flatMap(UnitWords.list) }
    }

    /// Returns the output of `systemctl` with these arguments.
    let run: @Sendable ([String]) throws(NodeFailure) -> String

    /// The properties of a unit; one that does not exist has the `LoadState` `not-found`.
    package func properties(_ names: [String], of unit: String) throws(NodeFailure) -> Properties {
        try properties(names, ofAll: [unit]).first ?? Properties("")
    }

    /// The properties of several units, each with its `Id`; a pattern such as `*.service` matches the loaded units.
    package func properties(_ names: [String], ofAll units: [String]) throws(NodeFailure) -> [Properties] {
        guard !units.isEmpty else { return [] }
        let wanted: String = (["Id"] + names).joined(separator: ",")
        return try run(["show", "--all", "--property=\(wanted)", "--"] + units).split(separator: "\n\n")
            .map(Properties.init)
    }

    /// The variables that all services get, as from `DefaultEnvironment=`.
    func environment() throws(NodeFailure) -> [String: String] {
        EtcdStart.variables(in: try run(["show-environment"]).split(separator: "\n").map(String.init)).mapValues {
            $0.hasPrefix("$'") ? String($0.dropFirst(2).dropLast()) : $0
        }
    }
}

extension Systemd {
    /// Nil if systemd has not booted this machine, as in most containers; the test is that of `sd_booted`.
    static var running: Systemd? {
        guard File.isDirectory("/run/systemd/system") else { return nil }
        return Systemd(environment: getenv("PATH").map { ["PATH": String(cString: $0)] } ?? [:])
    }

    /// The systemd of this machine; `environment` has the `PATH` of `systemctl`.
    package init(environment: [String: String]) {
        let variables: [String] = ["PATH=\(environment["PATH"] ?? "/usr/local/bin:/usr/bin:/bin")"]
        self.init { (arguments) throws(NodeFailure) in
            let program: ChildProgram = ChildProgram(
                path: "/usr/bin/env", arguments: ["env", "systemctl"] + arguments, environment: variables,
                .detached(directory: "/"))
            let reason: String
            do throws(SystemError) {
                let (ending, output): (ChildProgram.Ending, [UInt8]) = try program.run(timeout: .seconds(30))
                let text: String = String(decoding: output, as: UTF8.self)
                if ending == .code(0) { return text }
                reason = text.trimmed
            } catch {
                reason = error.reason
            }
            throw NodeFailure("systemd does not answer; check that `systemctl status` works (\(reason.inert))")
        }
    }
}
