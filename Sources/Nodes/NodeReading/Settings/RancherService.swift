import Diagnosis
import EtcdSettings
import Model

/// How systemd starts a server of k3s or RKE2.
///
/// The installer of k3s writes its options into the unit, and its `K3S_` variables into a file beside it.
package struct RancherService: Sendable, Equatable {
    /// The name of the unit, without `.service`.
    package let name: String
    /// The path of the program on the node.
    package let program: String
    /// The words after `server`.
    package let arguments: [String]
    /// The last file of the unit that sets the command, on this machine.
    package let file: String
    /// The variables that the unit itself sets.
    package let ownVariables: [String: String]
    /// The files of variables that exist, as paths of the node.
    package let environmentFiles: [String]
    /// All variables.
    private(set) var variables: [String: RancherSettings.Setting]

    /// The usual name of the unit.
    static func usualName(of program: String) -> String { program == "k3s" ? "k3s" : "rke2-server" }

    /// Finds the service; with `INSTALL_K3S_NAME`, it has a name such as `k3s-main`.
    static func find(_ program: String, in files: NodeFiles) throws(NodeFailure) -> RancherService? {
        let others: [String] = try files.names(in: files.path(EtcdUnit.directories[0])).filter {
            $0.hasPrefix("\(program)-") && $0.hasSuffix(".service")
        }
        for name in ["\(usualName(of: program)).service"] + others {
            if let service = try RancherService(program, EtcdUnit(files: files, name: name)) { return service }
        }
        return nil
    }

    private init?(_ wanted: String, _ unit: EtcdUnit) throws(NodeFailure) {
        guard let (service, paths, files) = try unit.read() else { return nil }
        let words: [String] = service.commandLine(environmentFiles: files)
        guard let start = words.firstIndex(where: { $0 == wanted || $0.hasSuffix("/\(wanted)") }),
            let verb = words[start...].firstIndex(of: "server")
        else { return nil }
        name = String(unit.name.dropLast(".service".count))
        program = words[start]
        arguments = Array(words[(verb + 1)...])
        let commanding: [String] = paths.filter { path in
            String(decoding: (try? unit.files.bytes(path)) ?? [], as: UTF8.self).contains("ExecStart=")
        }
        file = commanding.last ?? paths[0]
        ownVariables = service.variables(environmentFiles: [])
        environmentFiles = files.map { String($0.path.trimmingPrefix(unit.files.root)) }
        variables = ownVariables.mapValues { RancherSettings.Setting(text: $0, file: paths[0]) }
        for count in files.indices {
            for (name, text) in service.variables(environmentFiles: Array(files[...count]))
            where variables[name]?.text != text {
                variables[name] = RancherSettings.Setting(text: text, file: files[count].path)
            }
        }
    }

    /// The long name of a flag.
    package static func longName(of flag: String) -> String {
        ["s": "server", "t": "token", "d": "data-dir", "c": "config"][flag] ?? flag
    }
}
