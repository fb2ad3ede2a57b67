/// The section `[Service]` of a unit of systemd, with its drop-ins.
///
/// The files give a first reading, which can be edited. What a running systemd shows replaces it.
package struct ServiceUnit: Sendable {
    /// The settings for the user of the program, and for the files that it sees.
    package static let contextKeys: [String] = [
        "User", "Group", "SupplementaryGroups", "DynamicUser", "WorkingDirectory", "RootDirectory", "RootImage",
        "StateDirectory", "RuntimeDirectory", "CacheDirectory", "LogsDirectory", "ConfigurationDirectory",
        "ProtectSystem",
        "ProtectHome", "PrivateTmp", "ReadWritePaths", "ReadOnlyPaths", "InaccessiblePaths", "BindPaths",
        "BindReadOnlyPaths", "TemporaryFileSystem",
    ]
    /// The properties of `systemctl show` that the two methods `adopt…` read.
    package static let properties: [String] =
        contextKeys + ["ExecStart", "Environment", "EnvironmentFiles", "UnsetEnvironment"]

    /// The variables that systemd gives to all services.
    package var inherited: [String: String] = [:]
    private let name: String
    /// The values of each setting since its last empty one.
    private var settings: [String: [TracedText]] = [:]
    /// The words of `ExecStart=`, before variables are replaced; the first one has prefixes such as `-`.
    private var commandWords: [TracedText]
    private var assignments: [TracedText]

    /// Reads the unit with a name such as `etcd@main.service` from its files, in the order in which they apply.
    package init(name: String, host: String, machineID: String? = nil, files: [SettingsFile]) {
        let stem: String = String(name.dropLast(".service".count))
        let prefix: String = String(stem.prefix { $0 != "@" })
        let instance: String = String(stem.dropFirst(prefix.count + 1))
        let unescaped: String = instance.replacing("-", with: "/").replacing("\\x2d", with: "-")
        var specifiers: [Unicode.Scalar: String] = [
            "n": name, "N": stem, "p": prefix, "i": instance, "I": unescaped, "H": host,
            "l": String(host.prefix { $0 != "." }), "S": "/var/lib", "E": "/etc", "t": "/run", "L": "/var/log",
            "C": "/var/cache", "d": "/run/credentials/\(name)",
        ]
        specifiers["m"] = machineID
        var written: [String: [TracedText]] = [:]
        for (key, value) in files.flatMap(UnitSyntax.service) {
            written[key] = value.letters.isEmpty ? [] : written[key, default: []] + [value]
        }
        func resolved(_ texts: [TracedText]) -> [TracedText] { texts.map { UnitSyntax.resolved($0, by: specifiers) } }
        self.name = name
        settings = written.mapValues(resolved)
        commandWords = resolved(written["ExecStart"]?.last.map { UnitSyntax.words($0, .command) } ?? [])
        assignments = resolved(written["Environment", default: []].flatMap { UnitSyntax.words($0, .assignments) })
    }

    /// Takes all that no edit changes from systemd; `shown` returns the lines of a property.
    package mutating func adoptContext(_ shown: (String) -> [String]) {
        for key in Self.contextKeys + ["UnsetEnvironment"] { settings[key] = shown(key).map(TracedText.init) }
        // Older releases of systemctl print this property in the singular.
        settings["EnvironmentFile"] = (shown("EnvironmentFiles") + shown("EnvironmentFile")).map { line in
            TracedText(String(line[..<(line.firstRange(of: " (ignore_errors=")?.lowerBound ?? line.endIndex)]))
        }
    }

    /// Takes the command and the variables from systemd; they can no longer be edited then.
    ///
    /// systemd joins the arguments with spaces and without quotes, so the files say where each one ends.
    package mutating func adoptCommand(_ shown: (String) -> [String]) {
        assignments = shown("Environment").flatMap(UnitWords.list).map(TracedText.init)
        guard let line = shown("ExecStart").last, let start = line.firstRange(of: " ; argv[]="),
            let end = line.ranges(of: " ; ignore_errors=").last, start.upperBound <= end.lowerBound
        else { return }
        var pieces: ArraySlice<Substring> = line[start.upperBound..<end.lowerBound]
            .split(separator: " ", omittingEmptySubsequences: false)[...]
        let hasName: Bool = prefixes.contains("@")
        let counts: [Int] = commandWords.dropFirst(hasName ? 1 : 0).map { $0.letters.count { $0.symbol == " " } + 1 }
        guard counts.reduce(0, +) == pieces.count else {
            commandWords =
                commandWords.prefix(1) + [TracedText(letters: TracedText("ExecStart=").letters.map(\.unknown))]
            return
        }
        let arguments: [TracedText] = counts.map { count in
            defer { pieces = pieces.dropFirst(count) }
            return TracedText(pieces.prefix(count).joined(separator: " "))
        }
        let program: TracedText = TracedText(prefixes + line[..<start.lowerBound].trimmingPrefix("{ path="))
        commandWords = [program] + arguments.dropFirst(hasName ? 0 : 1)
    }

    package var user: String? { texts("User").last }

    /// Whether systemd makes up a user for each start.
    package var hasDynamicUser: Bool { ["1", "yes", "true", "on"].contains(texts("DynamicUser").last) }

    /// The working directory; `~` stands for the home of the user.
    package var directory: String { String((texts("WorkingDirectory").last ?? "/").drop(while: "-!".contains)) }

    /// The words of each setting of ``contextKeys`` that has a value.
    package var context: [String: [String]] {
        Dictionary(uniqueKeysWithValues: Self.contextKeys.map { ($0, words($0)) }).filter { !$0.value.isEmpty }
    }

    /// The paths of the files of variables, which may have wildcards.
    package var environmentFiles: [String] {
        texts("EnvironmentFile").map { String($0.trimmingPrefix("-")) }.filter { $0.hasPrefix("/") }
    }

    /// Whether systemd runs other commands before the program, which may write its settings.
    package var hasPreparation: Bool { !texts("ExecStartPre").isEmpty }

    /// The directory that has the credentials while the service runs.
    package var credentialDirectory: String { "/run/credentials/\(name)" }

    /// The sources of `LoadCredential=` by name; `systemctl show` does not print them.
    package var credentials: [String: String] {
        let pairs: [[Substring]] = texts("LoadCredential").map { $0.split(separator: ":", maxSplits: 1) }
        return Dictionary(pairs.map { (String($0.first ?? ""), String($0.last ?? "")) }) { $1 }
    }

    /// The settings besides command and variables that have an unknown specifier, as they are written.
    package var unknownSettings: [String] {
        (Self.contextKeys + ["EnvironmentFile", "LoadCredential"]).flatMap { key in
            settings[key, default: []].filter(\.isUnknown).map { "\(key)=\($0.string)" }
        }
    }

    /// How systemd starts etcd.
    ///
    /// - Parameters:
    ///   - environmentFiles: Those of ``environmentFiles`` that exist.
    ///   - dropIn: The drop-in, possibly empty, that gets a new flag if no file of variables can take it.
    /// - Returns: Nil if the unit starts another program, or a proxy.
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
        ).unwrapped.flatMap { $0.startsMember ? $0 : nil }
    }

    /// Whether the unit keeps a member running, also in a way that hides its flags: by a script or in a container.
    ///
    /// `script` returns the file at an absolute path if it is a script.
    package func leadsToMember(environmentFiles: [SettingsFile], script: (String) -> SettingsFile?) -> Bool {
        let environment: [String: TracedText] = environment(with: environmentFiles)
        return texts("Type").last != "oneshot"
            && EtcdStart(words: command(with: environment), environment: environment).leadsToMember(file: script)
    }

    /// The program and its arguments, whichever program it is.
    package func commandLine(environmentFiles: [SettingsFile]) -> [String] {
        command(with: environment(with: environmentFiles)).map(\.string)
    }

    /// The variables that the unit sets.
    package func variables(environmentFiles: [SettingsFile]) -> [String: String] {
        environment(with: environmentFiles, above: [:]).mapValues(\.string)
    }

    private var prefixes: String { String((commandWords.first?.string ?? "").prefix(while: "-+!:@".contains)) }

    private func command(with environment: [String: TracedText]) -> [TracedText] {
        guard let program = commandWords.first?.letters.dropFirst(prefixes.count) else { return [] }
        // With "@", the second word is only the name of the process.
        var line: [TracedText] = Array(commandWords.dropFirst(prefixes.contains("@") ? 2 : 1))
        if !prefixes.contains(":") { line = line.flatMap { UnitSyntax.expanded($0, with: environment) } }
        return [TracedText(program)] + line
    }

    /// The variables that systemd sets itself (systemd.exec, "Environment Variables Set or Propagated by the Service Manager").
    private var provided: [String: String] {
        var variables: [String: String] = inherited
        let roots: [String: String] = [
            "State": "/var/lib", "Runtime": "/run", "Cache": "/var/cache", "Logs": "/var/log", "Configuration": "/etc",
        ]
        for (kind, root) in roots where !words("\(kind)Directory").isEmpty {
            let paths: [String] = words("\(kind)Directory").map { "\(root)/\($0.prefix { $0 != ":" })" }
            variables["\(kind.uppercased())_DIRECTORY"] = paths.joined(separator: ":")
        }
        variables["CREDENTIALS_DIRECTORY"] = credentialDirectory
        return variables
    }

    /// The variables; those of files override `Environment=`, wherever the lines stand.
    private func environment(with files: [SettingsFile], above base: [String: String]? = nil) -> [String: TracedText] {
        var variables: [String: TracedText] = (base ?? provided).mapValues(TracedText.init)
        for (name, value) in assignments.compactMap(\.assignment) where name.isVariableName { variables[name] = value }
        for file in files { variables.merge(EnvironmentFile.variables(file)) { $1 } }
        let unset: [String] = words("UnsetEnvironment")
        return variables.filter { !unset.contains($0.key) && !unset.contains("\($0.key)=\($0.value.string)") }
    }

    private func words(_ key: String) -> [String] {
        settings[key, default: []].flatMap { UnitSyntax.words($0, .command) }.map(\.string)
    }

    private func texts(_ key: String) -> [String] { settings[key, default: []].map(\.string) }
}
