package import Diagnosis
import EtcdSettings
import Glibc
import System
import Model

/// Reads how systemd starts etcd: from systemd where it runs, and from the files of the unit for edits and saved nodes.
package struct EtcdUnit {
    package let files: NodeFiles
    /// The name, such as `etcd.service` or `etcd@main.service`.
    package let name: String
    /// The answer of systemd; nil where none runs.
    private let answer: Result<Shown, NodeFailure>?

    private struct Shown {
        let properties: Systemd.Properties
        let environment: [String: String]
    }

    private static let properties: [String] =
        ServiceUnit.properties + [
            "LoadState", "ActiveState", "UnitFileState", "NeedDaemonReload", "FragmentPath", "DropInPaths", "Transient",
        ]

    package init(files: NodeFiles, name: String = "etcd.service") {
        self.init(files: files, name: name, answer: Self.ask(for: [name], in: files)?.map { $0[0] })
    }

    private init(files: NodeFiles, name: String, answer: Result<Shown, NodeFailure>?) {
        self.files = files
        self.name = name
        self.answer = answer
    }

    /// An earlier directory hides the files of the same name in later ones.
    package static let directories: [String] = ["/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib"].map {
        "\($0)/systemd/system"
    }

    /// The drop-in that blocks starts during a repair; it is no setting of the member.
    package static let blockDropIn: String = "zz-lodestone-repair.conf"

    /// The name before `@` or `.service`.
    private var prefix: String { String(stem.prefix { $0 != "@" }) }
    private var stem: String { String(name.dropLast(".service".count)) }

    private var shown: Systemd.Properties? { try? answer?.get().properties }

    /// Whether it runs; nil if no systemd says so.
    var isActive: Bool? { shown.map { ["active", "reloading"].contains($0["ActiveState"]) } }

    /// Whether it is enabled, runs or has failed; nil if no systemd says so.
    var isWanted: Bool? {
        shown.map { $0["ActiveState"] != "inactive" || $0["UnitFileState"]?.hasPrefix("enabled") == true }
    }

    /// The command and the variables; nil if the unit does not exist, is masked, or starts another program.
    ///
    /// With `isForEdit`, each flag has its place in a file.
    func launch(isForEdit: Bool = false) throws(NodeFailure) -> EtcdLaunch? {
        guard let (unit, paths, variables) = try read(isForEdit: isForEdit), let source = paths.first else {
            return nil
        }
        let dropIn: String = files.path("\(Self.directories[0])/\(name).d/lodestone.conf")
        guard
            let start = unit.start(
                environmentFiles: variables, dropIn: try files.settings(dropIn) ?? SettingsFile(dropIn, []))
        else { return nil }
        // A dynamic user has no lasting account, and systemd gives it its directories.
        let user: String? = unit.hasDynamicUser ? nil : unit.user
        var launch: EtcdLaunch = EtcdLaunch(
            source: source, start: start, directory: unit.directory == "~" ? Self.home(of: user) : unit.directory,
            files: files, starter: .service(unit: name, program: start.program, user: user),
            settingsFiles: paths + variables.map(\.path))
        launch.unitSettings = unit.context
        launch.credentials = UnitCredentials(directory: unit.credentialDirectory, sources: unit.credentials)
        launch.unknowns = unknowns(of: unit, start)
        return launch
    }

    /// Whether it keeps a member running, also one whose settings cannot be read.
    var leadsToMember: Bool {
        guard let paths = try? paths(), let unit = try? unit(from: paths, isForEdit: false) else {
            return name.contains("etcd")
        }
        return unit.leadsToMember(environmentFiles: (try? read())?.variables ?? []) { path in
            guard path.hasPrefix("/"), let bytes = try? files.bytes(files.path(path)), !bytes.contains(0) else {
                return nil
            }
            return SettingsFile(path, bytes)
        }
    }

    /// The unit, its files and its files of variables; nil if it does not exist or is masked.
    func read(isForEdit: Bool = false) throws(NodeFailure) -> (
        unit: ServiceUnit, paths: [String], variables: [SettingsFile]
    )? {
        let paths: [String] = try paths()
        guard !paths.isEmpty else { return nil }
        let unit: ServiceUnit = try unit(from: paths, isForEdit: isForEdit)
        var variables: [SettingsFile] = []
        for pattern in unit.environmentFiles { variables += try existing(try matches(of: files.path(pattern))) }
        return (unit, paths, variables)
    }

    private func unit(from paths: [String], isForEdit: Bool) throws(NodeFailure) -> ServiceUnit {
        var unit: ServiceUnit = ServiceUnit(
            name: name, host: NodeFiles.hostName, machineID: (try? files.text(files.path("/etc/machine-id")))?.trimmed,
            files: try existing(paths))
        unit.inherited = (try? answer?.get().environment) ?? [:]
        // A recovery reloads systemd before it starts etcd, so files that have changed count.
        guard let loaded, files.planned.isDisjoint(with: paths) else { return unit }
        unit.adoptContext(loaded.lines)
        if !isForEdit { unit.adoptCommand(loaded.lines) }
        return unit
    }

    /// What systemd shows, if it has read the present files.
    private var loaded: Systemd.Properties? {
        shown.flatMap { $0["LoadState"] == "loaded" && $0["NeedDaemonReload"] != "yes" ? $0 : nil }
    }

    private func unknowns(of unit: ServiceUnit, _ start: EtcdStart) -> [String] {
        if case .failure(let failure) = answer { return [failure.description] }
        guard shown?["Transient"] != "yes" else {
            return ["\(name.inert) is transient, so systemd forgets it when it stops; write a unit file for it"]
        }
        let reload: String = shown?["NeedDaemonReload"] == "yes" ? "run `systemctl daemon-reload`, or " : ""
        let values: [String] = (unit.unknownSettings + start.unknownValues).map {
            "\(name.inert): the value of \($0.inert) is known only when etcd starts; \(reload)write the value itself there"
        }
        let generated: [String] = unit.environmentFiles.filter { file in
            file.hasPrefix("/run/") && unit.hasPreparation && !file.contains("*") && !files.exists(files.path(file))
        }
        return values
            + generated.map {
                "\(name.inert): the variables in \($0.inert) are written only when the service starts; run `systemctl start --no-block \(shell: name)`"
            }
    }

    private static func home(of user: String?) -> String {
        getpwnam(user ?? "root")?.pointee.pw_dir.map { String(cString: $0) } ?? "/"
    }

    /// The services that may start etcd, each once, whatever their names are.
    static func candidates(in files: NodeFiles) throws(NodeFailure) -> [EtcdUnit] {
        var names: [String] = []
        for directory in (directories + ["/run/systemd/transient", "/run/systemd/generator"]).map(files.path) {
            // A script of the administrator may start etcd without a word about it in the unit.
            let isOwn: Bool = directory == files.path(directories[0])
            for name in try files.names(in: directory) where name.hasSuffix(".service") {
                let path: String = "\(directory)/\(name)"
                let isAlias: Bool =
                    File.target(ofLink: path).map { !$0.hasSuffix("/\(name)") && !$0.hasSuffix("@.service") } ?? false
                guard !isAlias, isOwn || name.contains("etcd") || mentionsEtcd(path, in: files) else { continue }
                names.append(name)
            }
        }
        let templates: [String] = names.filter { $0.hasSuffix("@.service") }.map {
            String($0.dropLast(".service".count))
        }
        names = (names.filter { !$0.hasSuffix("@.service") } + instances(of: templates, in: files)).distinct
        switch ask(for: names + templates.distinct.map { "\($0)*.service" }, in: files) {
        case .success(let all):
            return all.compactMap { $0.properties["Id"] }.distinct.map { name in
                EtcdUnit(
                    files: files, name: name, answer: all.first { $0.properties["Id"] == name }.map { .success($0) })
            }
        case .failure(let failure): return names.map { EtcdUnit(files: files, name: $0, answer: .failure(failure)) }
        case nil: return names.map { EtcdUnit(files: files, name: $0, answer: nil) }
        }
    }

    private static func mentionsEtcd(_ path: String, in files: NodeFiles) -> Bool {
        strstr(String(decoding: (try? files.bytes(path)) ?? [], as: UTF8.self), "etcd") != nil
    }

    /// The instances that are enabled or have drop-ins; each template ends with `@`.
    private static func instances(of templates: [String], in files: NodeFiles) -> [String] {
        let own: String = files.path(directories[0])
        let entries: [String] = ((try? File.entries(of: own)) ?? []).sorted()
        let enabled: [String] = entries.filter { $0.hasSuffix(".wants") || $0.hasSuffix(".requires") }
            .flatMap { (try? files.names(in: "\(own)/\($0)")) ?? [] }
        let extended: [String] = entries.filter { $0.hasSuffix(".d") }.map { String($0.dropLast(2)) }
        return (enabled + extended).filter { name in
            name.hasSuffix(".service") && !name.hasSuffix("@.service") && templates.contains(where: name.hasPrefix)
        }
    }

    private static func ask(for units: [String], in files: NodeFiles) -> Result<[Shown], NodeFailure>? {
        guard let systemd = files.systemd, !units.isEmpty else { return nil }
        do {
            let environment: [String: String] = try systemd.environment()
            let all: [Systemd.Properties] = try systemd.properties(properties, ofAll: units)
            // systemd shows a unit even if it does not exist. An empty answer is that of no systemd, so the files count.
            return all.isEmpty ? nil : .success(all.map { Shown(properties: $0, environment: environment) })
        } catch {
            return .failure(error)
        }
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
            for file in try files.names(in: "\(path).d") where Self.isDropIn(file) && dropIns[file] == nil {
                dropIns[file] = "\(path).d/\(file)"
            }
        }
        // systemd also knows generated and transient units, and drop-ins for several units.
        if let fragment = shown?["FragmentPath"], shown?["LoadState"] == "loaded", unit == nil { unit = fragment }
        for path in loaded?.list("DropInPaths") ?? [] {
            let file: String = String(path.split(separator: "/").last ?? "")
            let text: String = String(decoding: try files.bytes(path) ?? [], as: UTF8.self)
            if dropIns[file] == nil, ["ExecStart", "Environment", "Credential"].contains(where: text.contains) {
                dropIns[file] = path
            }
        }
        guard let unit else { return [] }
        return [unit] + dropIns.sorted { $0.key < $1.key }.map(\.value)
    }

    private static func isDropIn(_ name: String) -> Bool {
        name.hasSuffix(".conf") && !name.hasPrefix(".") && name != blockDropIn
    }

    private func existing(_ paths: [String]) throws(NodeFailure) -> [SettingsFile] {
        var found: [SettingsFile] = []
        for path in paths { found += [try files.settings(path)].compactMap(\.self) }
        return found
    }

    /// The files for a path whose last name may have wildcards.
    private func matches(of pattern: String) throws(NodeFailure) -> [String] {
        let directory: String = NodeFiles.directory(of: pattern)
        let last: String = String(pattern.dropFirst(directory.count + 1))
        guard last.contains(where: "*?[".contains) else { return [pattern] }
        return try files.names(in: directory).filter { fnmatch(last, $0, FNM_PERIOD) == 0 }.map { "\(directory)/\($0)" }
    }
}
