import Diagnosis
import Model

/// The configuration of k3s or RKE2: the variables of its service, `config.yaml`, the files of `config.yaml.d` in the
/// order of their names, and then the flags of its service.
package struct RancherSettings: Sendable, Equatable {
    /// The value of a setting, and the file that has it.
    package struct Setting: Sendable, Equatable {
        package let text: String
        package let file: String
    }

    private let program: String
    private var settings: [String: Setting] = [:]
    /// The paths of the files on this machine; the first may not exist.
    package let files: [String]
    /// Nil if no unit of systemd starts the server, or if its files cannot be read.
    package let service: RancherService?
    /// The flags for kube-apiserver, each as `NAME=VALUE`.
    private(set) var apiServerArguments: [String] = []

    /// The settings that a variable can give, by the end of its name (`pkg/cli/cmds` of k3s).
    private static let variables: [String: String] = [
        "URL": "server", "TOKEN": "token", "TOKEN_FILE": "token-file", "AGENT_TOKEN_FILE": "agent-token-file",
        "DATA_DIR": "data-dir", "DATASTORE_ENDPOINT": "datastore-endpoint", "DATASTORE_CAFILE": "datastore-cafile",
        "DATASTORE_CERTFILE": "datastore-certfile", "DATASTORE_KEYFILE": "datastore-keyfile",
    ]

    /// Reads the files; a later value replaces an earlier one (`pkg/configfilearg` of k3s).
    ///
    /// - Throws: `NodeFailure` if a file cannot be read.
    init(of program: String, _ files: NodeFiles) throws(NodeFailure) {
        self.program = program
        let service: RancherService? = try? RancherService.find(program, in: files)
        self.service = service
        var flags: [String: String] = [:]
        for (flag, text) in StaticPod.flags(in: service?.arguments ?? []) {
            flags[RancherService.longName(of: flag)] = text
        }
        for (end, name) in Self.variables { settings[name] = service?.variables["\(program.uppercased())_\(end)"] }
        let named: String? = service?.variables["\(program.uppercased())_CONFIG_FILE"]?.text ?? flags["config"]
        let main = files.path(named ?? "/etc/rancher/\(program)/config.yaml")
        let others = try files.names(in: "\(main).d").filter { name in
            [".yaml", ".yml"].contains { name.lowercased().hasSuffix($0) }
        }
        self.files = [main] + others.map { "\(main).d/\($0)" }
        for file in self.files {
            for (name, value) in try files.document(file)?.members ?? [:] {
                if name == "kube-apiserver-arg" { apiServerArguments = [] }
                if name.hasPrefix("kube-apiserver-arg") {
                    apiServerArguments += (value.array ?? [value]).compactMap(\.string)
                }
                // `NAME+` and lists repeat a flag, and of a flag with one value the last one counts.
                let last = value.array?.last ?? value
                let text = last.string ?? last.integer.map { "\($0)" } ?? ""
                settings[name.hasSuffix("+") ? String(name.dropLast()) : name] = Setting(text: text, file: file)
            }
        }
        for (name, text) in flags { settings[name] = service.map { Setting(text: text, file: $0.file) } }
    }

    /// A setting; nil if it is missing or empty.
    package subscript(name: String) -> Setting? { settings[name].flatMap { $0.text.isEmpty ? nil : $0 } }

    /// The directory of the server, as a path of the node.
    var serverDirectory: String {
        let data: String = self["data-dir"]?.text ?? "/var/lib/rancher/\(program)"
        return data.split(separator: "/").map { "/" + $0 }.joined() + "/server"
    }
}
