import Diagnosis
import Model

/// The configuration of k3s or RKE2: `config.yaml`, and then the files of `config.yaml.d` in the order of their names.
struct RancherSettings: Sendable {
    /// The value of a setting, and the file that has it.
    struct Setting: Sendable {
        let text: String
        let file: String
    }

    private let program: String
    private var settings: [String: Setting] = [:]
    /// The paths of the files on this machine; the first may not exist.
    let files: [String]
    /// The flags for kube-apiserver, each as `NAME=VALUE`.
    private(set) var apiServerArguments: [String] = []

    /// Reads the files; a later value replaces an earlier one (`pkg/configfilearg` of k3s).
    ///
    /// - Throws: `NodeFailure` if a file cannot be read.
    init(of program: String, _ files: NodeFiles) throws(NodeFailure) {
        self.program = program
        let main = files.path("/etc/rancher/\(program)/config.yaml")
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
    }

    /// A setting; nil if it is missing or empty.
    subscript(name: String) -> Setting? { settings[name].flatMap { $0.text.isEmpty ? nil : $0 } }

    /// The directory of the server, as a path of the node.
    var serverDirectory: String {
        let data: String = self["data-dir"]?.text ?? "/var/lib/rancher/\(program)"
        return data.split(separator: "/").map { "/" + $0 }.joined() + "/server"
    }
}
