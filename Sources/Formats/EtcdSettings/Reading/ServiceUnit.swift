/// The section `[Service]` of a unit of systemd, with its drop-ins.
package struct ServiceUnit: Sendable {
    /// The values of each setting since its last empty one.
    private var settings: [String: [TracedText]] = [:]
    private let specifiers: [Unicode.Scalar: String]

    /// Reads the unit with a name such as `etcd@main.service` from its files, in the order in which they apply.
    package init(name: String, host: String, files: [SettingsFile]) {
        let stem: String = String(name.dropLast(".service".count))
        let prefix: String = String(stem.prefix { $0 != "@" })
        let instance: String = String(stem.dropFirst(prefix.count + 1))
        let unescaped: String = instance.replacing("-", with: "/").replacing("\\x2d", with: "-")
        specifiers = [
            "n": name, "N": stem, "p": prefix, "i": instance, "I": unescaped, "H": host,
            "l": String(host.prefix { $0 != "." }), "S": "/var/lib", "E": "/etc", "t": "/run", "L": "/var/log",
            "C": "/var/cache", "d": "/run/credentials/\(name)",
        ]
        for (key, value) in files.flatMap(UnitSyntax.service) {
            settings[key] = value.letters.isEmpty ? [] : settings[key, default: []] + [value]
        }
    }

    package var user: String? { texts("User").last }

    package var directory: String { String((texts("WorkingDirectory").last ?? "/").trimmingPrefix("-")) }

    /// The paths of the files of variables, which may have wildcards.
    package var environmentFiles: [String] {
        texts("EnvironmentFile").map { String($0.trimmingPrefix("-")) }.filter { $0.hasPrefix("/") }
    }

    /// How systemd starts etcd.
    ///
    /// - Parameters:
    ///   - environmentFiles: Those of ``environmentFiles`` that exist.
    ///   - dropIn: The drop-in, possibly empty, that gets a new flag if no file of variables can take it.
    /// - Returns: Nil if the unit starts another program.
    package func start(environmentFiles: [SettingsFile], dropIn: SettingsFile) -> EtcdStart? {
        let environment: [String: TracedText] = environment(with: environmentFiles)
        // Another file may be shared with other services, or be written again at each start.
        let own: [SettingsFile] = environmentFiles.filter { file in
            let hasFlags: Bool = EnvironmentFile.variables(file).keys.contains { $0.hasPrefix("ETCD_") }
            return (hasFlags || file.path.split(separator: "/").last?.contains("etcd") == true)
                && !self.environmentFiles.contains { $0.hasPrefix("/run/") && file.path.hasSuffix($0) }
        }
        return EtcdStart(
            words: command(with: environment), environment: environment,
            additions: own.reversed().map(FlagAddition.line) + [.environment(in: dropIn)]
        ).unwrapped
    }

    /// The program and its arguments, whichever program it is.
    package func commandLine(environmentFiles: [SettingsFile]) -> [String] {
        command(with: environment(with: environmentFiles)).map(\.string)
    }

    package func variables(environmentFiles: [SettingsFile]) -> [String: String] {
        environment(with: environmentFiles).mapValues(\.string)
    }

    private func command(with environment: [String: TracedText]) -> [TracedText] {
        var line: [TracedText] = words(settings["ExecStart"]?.suffix(1) ?? [], .command)
        guard var program = line.first?.letters[...] else { return [] }
        let prefixes: String = TracedText(program.take { "-+!:@".unicodeScalars.contains($0) }).string
        // With "@", the second word is only the name of the process.
        line.removeFirst(min(line.count, prefixes.contains("@") ? 2 : 1))
        if !prefixes.contains(":") { line = line.flatMap { UnitSyntax.expanded($0, with: environment) } }
        return [TracedText(program)] + line
    }

    /// The variables; those of files override `Environment=`, wherever the lines stand.
    private func environment(with files: [SettingsFile]) -> [String: TracedText] {
        var variables: [String: TracedText] = [:]
        for (name, value) in words(settings["Environment", default: []][...], .assignments).compactMap(\.assignment)
        where name.isVariableName { variables[name] = value }
        for file in files { variables.merge(EnvironmentFile.variables(file)) { $1 } }
        let unset: [String] = words(settings["UnsetEnvironment", default: []][...], .assignments).map(\.string)
        return variables.filter { !unset.contains($0.key) && !unset.contains("\($0.key)=\($0.value.string)") }
    }

    private func words(_ lines: ArraySlice<TracedText>, _ dialect: UnitSyntax.Dialect) -> [TracedText] {
        lines.flatMap { UnitSyntax.words($0, dialect) }.map { UnitSyntax.resolved($0, by: specifiers) }
    }

    private func texts(_ key: String) -> [String] {
        settings[key, default: []].map { UnitSyntax.resolved($0, by: specifiers).string }
    }
}
