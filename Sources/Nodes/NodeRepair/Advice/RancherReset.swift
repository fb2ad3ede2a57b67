import Model
import NodeReading

/// The command that makes a server of k3s or RKE2 the only member of its cluster.
///
/// It needs the flags and variables of the service. Without them, it takes another directory, name or address for the
/// member, and can write other certificates and passwords.
struct RancherReset {
    let server: RancherServer

    /// What stands in the command for a value that must not be shown.
    private static let mask: String = "SECRET"

    var step: String {
        let remarks: [String?] = [
            server.settings?.service == nil ? "Add the flags and variables with which the server starts." : nil,
            command.arguments.contains { $0.hasSuffix(Self.mask) }
                ? "For each \(Self.mask), take the value that `systemctl cat \(shell: server.service)` shows." : nil,
            "The reset drops the last requests of the log that are not marked as committed.",
        ]
        return (["Run \(command)."] + remarks.compactMap(\.self)).joined(separator: " ")
    }

    /// A reset refuses to run with a `server`; the empty flag overrides that of a file or a variable.
    var command: ShellCommand {
        guard let service = server.settings?.service else {
            return "\(server.program) server --server= --cluster-reset"
        }
        let reset: ShellCommand = "\(service.program) server \(Self.kept(service.arguments)) --server= --cluster-reset"
        guard !service.environmentFiles.isEmpty || !service.ownVariables.isEmpty else { return reset }
        // A shell would read the files of variables by other rules, and would show their secrets to `set -x`.
        let files: [String] = service.environmentFiles.flatMap { ["-p", "EnvironmentFile=\($0)"] }
        let variables: [String] = service.ownVariables.sorted { $0.key < $1.key }.map { name, value in
            "--setenv=\(name)=\(Self.isSecret(name, value) ? Self.mask : value)"
        }
        let words: [String] = reset.arguments.map { $0.replacing("$", with: "$$") }
        return "systemd-run --wait --pipe -p Delegate=yes -p KillMode=process \(files) \(variables) \(words)"
            as ShellCommand
    }

    /// The flags without `--server`, and without `--token`, which the server has stored.
    private static func kept(_ arguments: [String]) -> [String] {
        var kept: [String] = []
        var rest: ArraySlice<String> = arguments[...]
        while let word = rest.popFirst() {
            let flag: Substring = word.prefix { $0 != "=" }
            let name: String = RancherService.longName(of: String(flag.drop { $0 == "-" }))
            let isDropped: Bool = ["server", "token"].contains(name)
            guard word.hasPrefix("-"), isDropped || isSecret(name, "") else {
                kept.append(word)
                continue
            }
            if flag == word { _ = rest.popFirst() }
            if !isDropped { kept.append("\(flag)=\(mask)") }
        }
        return kept
    }

    private static func isSecret(_ name: String, _ value: String) -> Bool {
        let plain: String = name.lowercased().replacing("_", with: "-")
        // The URL of a proxy can have a password.
        return ["token", "secret-key", "access-key", "vpn-auth", "password"].contains(where: plain.hasSuffix)
            || value.contains("@")
    }
}
