import EtcdSettings
import Manifests
package import Model

/// The container of etcd or kube-apiserver, or else the first one, in the manifest of a static pod.
package struct StaticPod: Sendable {
    /// The programs that name an etcd.
    package enum Program: String, Sendable, CaseIterable {
        case etcd
        case apiServer = "kube-apiserver"
    }

    /// The program that the container runs; nil for any other one.
    package let program: Program?
    /// The version in the tag of its image.
    package let version: String?
    /// Its flags, without their dashes; for etcd also those that environment variables set.
    package let flags: [String: String]
    /// The place of the container in the Pod's list.
    let index: Int
    /// The directories and files of the node in the container, the longest path first.
    private let mounts: [(inside: String, outside: String)]

    /// Reads a manifest; nil if it is not that of a pod.
    package init?(_ document: Value) {
        let containers = document[path: "spec", "containers"]?.array ?? []
        let found = containers.compactMap { container in
            let command = container["command"]?.array?.first?.string?.split(separator: "/").last.map(String.init)
            let names = [command, container["name"]?.string].compactMap(\.self)
            return names.compactMap(Program.init(rawValue:)).first.map { (container, $0) }
        }
        guard document["kind"] == "Pod", let container = found.first?.0 ?? containers.first else { return nil }
        let program: Program? = found.first?.1
        self.program = program
        let tag: Substring = container["image"]?.string?.prefix { $0 != "@" }.split(separator: ":").last ?? ""
        version = EtcdVersion(String(tag.trimmingPrefix("v").prefix { $0 != "-" }))?.description
        let volumes = document[path: "spec", "volumes"]?.array ?? []
        mounts = (container["volumeMounts"]?.array ?? []).compactMap { mount -> (inside: String, outside: String)? in
            let volume = volumes.first { $0["name"] == mount["name"] }
            guard let inside = mount["mountPath"]?.string, let outside = volume?[path: "hostPath", "path"]?.string
            else { return nil }
            return (Self.plain(inside), Self.plain("\(outside)/\(mount["subPath"]?.string ?? "")"))
        }.sorted { $0.inside.count > $1.inside.count }
        index = containers.firstIndex(of: container) ?? 0
        let manifest: SettingsFile = SettingsFile("", Array(document.yaml.utf8))
        var start: EtcdStart? = try? PodContainer.start(at: index, in: manifest)
        if program != .etcd { start = start?.withoutVariables }
        flags = start?.flags.values ?? [:]
    }

    /// The flags among some arguments, without their dashes.
    package static func flags(in arguments: [String]) -> [String: String] {
        EtcdStart(commandLine: [""] + arguments).flags.values
    }

    /// Whether an etcd is of an earlier minor version than the one that wrote some data.
    package static func isTooOld(_ version: String, for writer: String) -> Bool {
        guard let own = EtcdVersion(version), let needed = EtcdVersion(writer) else { return false }
        return (own.major, own.minor) < (needed.major, needed.minor)
    }

    /// The text of a manifest with another version in the tag of its image, and without the digest of the former one.
    package static func replacing(_ old: String, with new: EtcdVersion, in manifest: String) -> String {
        guard let tag = manifest.firstRange(of: ":\(old)") ?? manifest.firstRange(of: ":v\(old)") else {
            return manifest
        }
        let rest: Substring = manifest[tag.upperBound...]
        let end: Substring = rest.drop { !$0.isWhitespace && !"\"',}".contains($0) }
        return "\(manifest[..<tag.upperBound].dropLast(old.count))\(new)\(rest.first == "-" ? "-0" : "")\(end)"
    }

    /// The files and directories of the node that the container sees.
    package var mounted: [String] { mounts.map(\.outside) }

    /// The path on the node of a path in the container.
    package func nodePath(_ path: String) -> String {
        let path = Self.plain(path)
        guard let mount = mounts.first(where: { "\(path)/".hasPrefix("\($0.inside)/") }) else { return path }
        return mount.outside + path.dropFirst(mount.inside.count)
    }

    /// A path without repeated slashes and without a final one.
    private static func plain(_ path: String) -> String { path.split(separator: "/").map { "/\($0)" }.joined() }
}
