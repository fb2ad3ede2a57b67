package import Diagnosis
import System
import Model

/// Reads from the files of a service how systemd starts etcd.
package struct EtcdUnit {
    package let files: NodeFiles
    /// The name, such as `etcd.service` or `etcd@main.service`.
    package let name: String

    package init(files: NodeFiles, name: String = "etcd.service") {
        self.files = files
        self.name = name
    }

    /// An earlier directory hides the files of the same name in later ones.
    package static let directories: [String] = ["/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib"].map {
        "\($0)/systemd/system"
    }

    /// The name before `@` or `.service`.
    private var prefix: String { String(stem.prefix { $0 != "@" }) }
    private var stem: String { String(name.dropLast(".service".count)) }

    /// Whether the name is a link to the usual unit, as Debian's `etcd2.service` is.
    var isAlias: Bool {
        name != "etcd.service"
            && File.target(ofLink: files.path("\(Self.directories[0])/\(name)"))?.hasSuffix("/etcd.service") == true
    }

    /// The command and the variables; nil if the unit does not exist, is masked, or starts another program.
    func launch() throws(NodeFailure) -> EtcdLaunch? {
        var paths: [String] = try paths()
        guard let unit = paths.first else { return nil }
        var settings: [String: [String]] = [:]
        for path in paths {
            for (key, value) in UnitSyntax.service(try files.bytes(path) ?? []) {
                settings[key] = value.isEmpty ? [] : settings[key, default: []] + [withoutSpecifiers(value)]
            }
        }
        var variables: [String: String] = [:]
        for word in settings["Environment", default: []].flatMap(UnitSyntax.words) {
            if let (name, value) = UnitSyntax.assignment(word) { variables[name] = value }
        }
        for file in settings["EnvironmentFile", default: []] {
            let path: String = files.path(String(file.trimmingPrefix("-")))
            guard let bytes = try files.bytes(path) else { continue }
            paths.append(path)
            variables.merge(UnitSyntax.variables(bytes)) { $1 }
        }
        let line: Substring = (settings["ExecStart"]?.last ?? "").drop { "-+!:@".contains($0) }
        var words: [String] = UnitSyntax.command(String(line), with: variables)
        if words.count == 3, words[1] == "-c" { words = UnitSyntax.command(words[2], with: variables) }
        // Only `env`, `exec` and assignments may stand before etcd: `docker run` would give it other paths and ports.
        words = Array(words.drop { $0.contains("=") || $0 == "exec" || $0.hasSuffix("/env") })
        guard let program = words.first, EtcdLaunch.isEtcd(program) else { return nil }
        return EtcdLaunch(
            source: unit, arguments: Array(words.dropFirst()), variables: variables,
            directory: String((settings["WorkingDirectory"]?.last ?? "/").trimmingPrefix("-")),
            files: files, starter: .service(unit: name, program: program, user: settings["User"]?.last),
            settingsFiles: paths)
    }

    /// The usual unit, and those with a similar name that an administrator has written or enabled.
    package static func all(in files: NodeFiles) throws(NodeFailure) -> [EtcdUnit] {
        let own: String = files.path(directories[0])
        let names: [String] = try files.names(in: own) + files.names(in: "\(own)/multi-user.target.wants")
        return
            (["etcd.service"]
            + names.filter { $0.hasPrefix("etcd") && $0.hasSuffix(".service") && !$0.hasSuffix("@.service") })
            .distinct.map { EtcdUnit(files: files, name: $0) }
    }

    /// The unit's file and its drop-ins, in the order in which they apply.
    package func paths() throws(NodeFailure) -> [String] {
        let names: [String] = stem == prefix ? [name] : [name, "\(prefix)@.service"]
        var (unit, dropIns): (String?, [String: String]) = (nil, [:])
        for path in names.flatMap({ name in Self.directories.map { files.path("\($0)/\(name)") } }) {
            if unit == nil, let bytes = try files.bytes(path) {
                guard !bytes.isEmpty else { return [] }
                unit = path
            }
            for file in try files.names(in: "\(path).d") where file.hasSuffix(".conf") && dropIns[file] == nil {
                dropIns[file] = "\(path).d/\(file)"
            }
        }
        guard let unit else { return [] }
        return [unit] + dropIns.sorted { $0.key < $1.key }.map(\.value)
    }

    private func withoutSpecifiers(_ text: String) -> String {
        guard text.contains("%") else { return text }
        let (instance, host): (String, String) = (String(stem.dropFirst(prefix.count + 1)), NodeFiles.hostName)
        let values: [Character: String] = [
            "n": name, "N": stem, "p": prefix, "i": instance, "I": instance, "H": host,
            "l": String(host.prefix { $0 != "." }), "S": "/var/lib", "E": "/etc", "d": "/run/credentials/\(name)",
            "%": "%",
        ]
        var (result, rest): (String, Substring) = ("", text[...])
        while let letter = rest.popFirst() {
            let value: String? = letter == "%" ? rest.first.flatMap { values[$0] } : nil
            result += value ?? String(letter)
            if value != nil { rest.removeFirst() }
        }
        return result
    }
}
