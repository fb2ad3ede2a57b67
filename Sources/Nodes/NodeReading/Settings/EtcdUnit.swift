package import Diagnosis
import EtcdSettings
import Glibc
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

    /// The drop-in that blocks starts during a repair; it is no setting of the member.
    package static let blockDropIn: String = "zz-lodestone-repair.conf"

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
        guard let (unit, paths, variables) = try read(), let source = paths.first else { return nil }
        let dropIn: String = files.path("\(Self.directories[0])/\(name).d/lodestone.conf")
        guard
            let start = unit.start(
                environmentFiles: variables, dropIn: try files.settings(dropIn) ?? SettingsFile(dropIn, []))
        else { return nil }
        return EtcdLaunch(
            source: source, start: start, directory: unit.directory, files: files,
            starter: .service(unit: name, program: start.program, user: unit.user),
            settingsFiles: paths + variables.map(\.path))
    }

    /// The unit, its files and its files of variables; nil if it does not exist or is masked.
    func read() throws(NodeFailure) -> (unit: ServiceUnit, paths: [String], variables: [SettingsFile])? {
        let paths: [String] = try paths()
        guard !paths.isEmpty else { return nil }
        let unit: ServiceUnit = ServiceUnit(name: name, host: NodeFiles.hostName, files: try existing(paths))
        var variables: [SettingsFile] = []
        for pattern in unit.environmentFiles { variables += try existing(try matches(of: files.path(pattern))) }
        return (unit, paths, variables)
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
            for file in try files.names(in: "\(path).d") where Self.isDropIn(file) && dropIns[file] == nil {
                dropIns[file] = "\(path).d/\(file)"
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
