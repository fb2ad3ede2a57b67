import Diagnosis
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
    /// The user and the group that `securityContext` sets; nil for root, and for the user of the image.
    let user: String?
    private let directory: String?
    /// The volumes of the container; `outside` is nil for one that is no path of the node, such as an emptyDir.
    private let mounts: [(name: String, inside: String, outside: String?, isReadOnly: Bool)]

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
        mounts = (container["volumeMounts"]?.array ?? []).map { mount in
            let host: String? = volumes.first { $0["name"] == mount["name"] }?[path: "hostPath", "path"]?.string
            // Only the kubelet knows the value of an expression.
            let part: String? = mount["subPathExpr"] == nil ? mount["subPath"]?.string ?? "" : nil
            return (
                mount["name"]?.string ?? "", mount["mountPath"]?.string ?? "",
                host.flatMap { host in part.map { Self.plain("\(host)/\($0)") } }, mount["readOnly"] == true
            )
        }
        directory = container["workingDir"]?.string
        func number(_ name: String) -> Int64? {
            (container[path: "securityContext", name] ?? document[path: "spec", "securityContext", name])?.integer
        }
        user = number("runAsUser").flatMap { $0 == 0 ? nil : "\($0):\(number("runAsGroup") ?? 0)" }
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
    package var mounted: [String] { mounts.compactMap(\.outside) }

    /// The files of a node as the container sees them.
    package func view(of files: NodeFiles) -> FileView {
        var view: FileView = FileView(root: nil, links: FileView.links(in: files))
        view.directory = directory ?? "/"
        // The runtime mounts the shortest path first.
        for mount in mounts.sorted(by: { Self.plain($0.inside).count < Self.plain($1.inside).count }) {
            view.mount(mount.outside, at: mount.inside, isReadOnly: mount.isReadOnly, by: "the volume \(mount.name)")
        }
        return view
    }

    /// The place on this machine of the file that a flag names; nil without that flag.
    ///
    /// - Throws: `NodeFailure` if the file is only in the container.
    func file(of flag: String, in files: NodeFiles, manifest: String) throws(NodeFailure) -> String? {
        guard let path = flags[flag] else { return nil }
        switch view(of: files).place(of: path) {
        case .node(let place, _): return files.path(place)
        case .container(let setting):
            let misplaced: MisplacedPath = MisplacedPath(flag, path, .notOnNode(by: setting))
            throw NodeFailure("\(misplaced.problem)\n\(misplaced.step(in: manifest, isPod: true))")
        }
    }

    /// A path without repeated slashes and without a final one.
    private static func plain(_ path: String) -> String { path.split(separator: "/").map { "/\($0)" }.joined() }
}
