import EtcdSettings
import Manifests

/// The files of an etcd by path: a manifest, or a unit with the files that it names, or only a configuration file.
struct Machine {
    static let unit = "/etc/systemd/system/etcd.service"
    static let packagedUnit = "/lib/systemd/system/etcd.service"
    static let dropIn = "/etc/systemd/system/etcd.service.d/lodestone.conf"
    static let variables = "/etc/default/etcd"
    static let configuration = "/etc/etcd.yaml"
    static let manifest = "/etc/kubernetes/manifests/etcd.yaml"

    var files: [String: [UInt8]]

    init(_ texts: [String: String]) { files = texts.mapValues { Array($0.utf8) } }

    /// A machine with one file; for a file of variables, also with a unit that reads it.
    init(_ path: String, _ text: String) {
        let unit = "[Service]\nEnvironmentFile=-/etc/default/%p\nExecStart=/bin/etcd $DAEMON_ARGS\n"
        self.init(path == Self.variables ? [path: text, Self.unit: unit] : [path: text])
    }

    var flags: FlagSet? {
        func file(_ path: String) -> SettingsFile? { files[path].map { SettingsFile(path, $0) } }
        if let manifest = file(Self.manifest) { return try? PodContainer.start(at: 0, in: manifest).flags }
        if let configuration = file(Self.configuration) { return try? ConfigurationFile.flags(in: configuration) }
        let unit = ServiceUnit(
            name: "etcd.service", host: "cp1.example",
            files: [Self.packagedUnit, Self.unit, Self.dropIn].compactMap(file))
        return unit.start(
            environmentFiles: unit.environmentFiles.compactMap(file),
            dropIn: file(Self.dropIn) ?? SettingsFile(Self.dropIn, []))?.flags
    }

    /// The files that change.
    func edited(_ wanted: [String: String]) throws -> [String: [UInt8]] {
        guard let flags else { return [:] }
        return try FlagEdit.contents(setting: wanted, in: flags) { contents in
            var other = self
            other.files.merge(contents) { $1 }
            return other.flags
        }
    }

    /// The texts of the files that change.
    func texts(after wanted: [String: String]) throws -> [String: String] {
        try edited(wanted).mapValues { String(decoding: $0, as: UTF8.self) }
    }
}
