package import Diagnosis
import Etcd
package import Archive
import Glibc
package import Model
// A build of the whole module finds the members of `timespec` only here.
import SwiftOverlayShims
import System

/// Reads the files with which an erased control-plane node runs again.
///
/// The credentials of the kubelet are left out: it renews them by itself, so a copy would expire unnoticed.
package struct NodeFileCollector {
    private let layout: NodeLayout
    private var set: NodeFileSet = NodeFileSet()
    private var files: NodeFiles { layout.files }

    /// The configurations whose files were added.
    private var followed: Set<String> = []

    /// The ends of the flags that name a file.
    private static let fileWords: [String] = ["file", "config", "key", "certificate"]
    /// What Pods mount, and a new machine has by itself.
    private static let ofSystem: [String] = [
        "/proc/", "/sys/", "/run/", "/var/run/", "/var/log/", "/usr/", "/etc/localtime", "/etc/hosts",
        "/etc/resolv.conf",
    ]
    private static let encryptionFlag: String = "encryption-provider-config"
    /// The settings of k3s and RKE2 that name a file which the control plane reads at its start.
    private static let rancherFileSettings: [String] = [
        "token-file", "agent-token-file", "datastore-cafile", "datastore-certfile", "datastore-keyfile",
        "pod-security-admission-config-file", "audit-policy-file", "cloud-provider-config",
    ]

    /// Reads the files of the node whose etcd this is.
    ///
    /// - Throws: `NodeFailure` if a file cannot be read, or if the encryption configuration is missing.
    package static func collect(_ layout: NodeLayout, etcd: NodeDescription) throws(NodeFailure) -> NodeFileSet {
        var collector: NodeFileCollector = NodeFileCollector(layout)
        (collector.set.node, collector.set.distribution) = (etcd.name ?? NodeFiles.hostName, layout.distribution)
        collector.set.dataDirectory = etcd.dataDirectory.map { plain(layout.nodePath($0)) }
        if layout.isKubeadm { try collector.addKubeadm() }
        if layout.isRancher { try collector.addRancher(etcd.server) }
        try collector.addMember(etcd)
        for path in try collector.paths(in: NodeLayout.ownDirectory) { try collector.add(path) }
        collector.addFolders()
        collector.set.files.sort { $0.path < $1.path }
        collector.set.authorities = Set(collector.set.authorities).sorted()
        return collector.set
    }

    private init(_ layout: NodeLayout) { self.layout = layout }

    private mutating func addKubeadm() throws(NodeFailure) {
        let pki: String = "\(NodeLayout.kubernetes)/pki"
        try addAuthority("\(pki)/ca.crt")
        let needed: [String] = StaticPod.Program.allCases.map { "\(NodeLayout.manifests)/\($0.rawValue).yaml" }
        for manifest in (needed + (try paths(in: NodeLayout.manifests))).distinct {
            let place: String = layout.place(of: manifest)
            // The kubelet ignores other files that are no manifests.
            let document: Value? = needed.contains(manifest) ? try files.document(place) : try? files.document(place)
            guard let pod = document.flatMap(StaticPod.init) else { continue }
            try add(manifest)
            let view: FileView = pod.view(of: files)
            try addFiles(namedBy: pod.flags) { view.place(of: $0).onNode }
            for path in pod.mounted where !Self.ofSystem.contains(where: path.hasPrefix) { try addIfSmall(path) }
        }
        set.omitted.append("the kubelet, the container runtime and the images")
        for directory in [pki, "\(pki)/etcd", NodeLayout.manifests] {
            for path in try paths(in: directory) { try add(path) }
        }
        for name in ["admin", "super-admin", "controller-manager", "scheduler"] {
            try add("\(NodeLayout.kubernetes)/\(name).conf")
        }
        for path in NodeLayout.kubeletSettings + ["\(NodeLayout.kubernetes)/kubeadm-config.yaml"] { try add(path) }
    }

    /// Describes the member, and adds the files of its service.
    private mutating func addMember(_ etcd: NodeDescription) throws(NodeFailure) {
        if files.root.isEmpty { set.host = NodeFiles.hostName }
        guard let data = etcd.dataDirectory else {
            return set.omitted.append(
                "the files of etcd, which does not run on this node as a static Pod or a plain service")
        }
        (set.clientURLs, set.etcdVersion) = (etcd.clientURLs, etcd.version)
        if etcd.hasDataOnNode {
            set.clusterID = MemberDisk(data, logDirectory: etcd.logDirectory).identity?.cluster.text
        }
        guard case .service(let unit, let program, _) = etcd.starter else { return }
        set.unit = unit
        set.omitted.append("the program \(program)")
        let client: [String] = [etcd.authority, etcd.client?.certificate, etcd.client?.key].compactMap(\.self)
        for path in (etcd.settingsFiles + etcd.namedFiles.values + client).map(layout.nodePath) {
            try add(path)
            try addKey(ofAuthority: path)
        }
    }

    /// No flag names the key of an authority, with which a node at a new address gets its certificates.
    private mutating func addKey(ofAuthority path: String) throws(NodeFailure) {
        guard path.hasSuffix("ca.crt") || path.hasSuffix("ca.pem") else { return }
        for end in [".key", "-key.pem"] { try add(path.dropLast(4) + end) }
    }

    /// Adds the files that a configuration names, such as the kubeconfig of a webhook and its certificates.
    private mutating func addFiles(in file: String, path: (String) -> String?) throws(NodeFailure) {
        // Keys and certificates are no documents.
        guard followed.insert(file).inserted, let document = try? files.document(files.path(file)) else { return }
        for name in Self.fileNames(in: document) {
            guard let place = name.hasPrefix("/") ? path(name) : "\(NodeFiles.directory(of: file))/\(name)" else {
                continue
            }
            let named: String = Self.plain(place)
            if try addIfSmall(named) { try addFiles(in: named, path: path) }
        }
    }

    private static func fileNames(in document: Value) -> [String] {
        var names: [String] = (document.array ?? []).flatMap(fileNames)
        for (field, value) in document.members ?? [:] {
            if let text = value.string,
                (fileWords + ["path", "authority", "bundle", "cert"]).contains(where: field.lowercased().hasSuffix)
            {
                names.append(text)
            }
            names += fileNames(in: value)
        }
        return names
    }

    /// Adds what may also be a socket, a log or no file at all, and returns whether it was added.
    @discardableResult
    private mutating func addIfSmall(_ path: String) throws(NodeFailure) -> Bool {
        var status: stat = stat()
        guard stat(files.path(path), &status) == 0, status.st_mode & S_IFMT == S_IFREG, !path.hasSuffix(".log") else {
            return false
        }
        guard status.st_size > 64 << 10 else { return try add(path) != nil }
        if !set.files.contains(where: { $0.path == path }) { set.omitted.append("\(path), which has more than 64 KiB") }
        return false
    }

    /// Notes the directories above the files, so that a link returns as a link, and the user of etcd reaches its keys.
    private mutating func addFolders() {
        let above: [String] = set.files.flatMap {
            sequence(first: $0.path, next: NodeFiles.directory).dropFirst().prefix { !$0.isEmpty }
        }
        for path in Set(above).sorted() where !NodeFiles.directory(of: path).isEmpty {
            var folder: NodeFileSet.Entry = entry(for: path)
            folder.modified = 0
            if let target = File.target(ofLink: files.path(path)) {
                folder.content = Base64.encode(
                    Array(Self.plain(target.hasPrefix("/") ? target : "\(path)/../\(target)").utf8))
            }
            set.folders.append(folder)
        }
    }

    private func entry(for path: String) -> NodeFileSet.Entry {
        var (entry, status): (NodeFileSet.Entry, stat) = (NodeFileSet.Entry(), stat())
        entry.path = path
        guard stat(layout.place(of: path), &status) == 0 else { return entry }
        (entry.mode, entry.modified) = (Int(status.st_mode & 0o777), status.st_mtim.tv_sec)
        if status.st_uid != 0 || status.st_gid != 0 { entry.owner = FileOwner(of: layout.place(of: path))?.names }
        return entry
    }

    /// The server issues all other certificates again when it starts.
    private mutating func addRancher(_ server: RancherServer?) throws(NodeFailure) {
        let settings: RancherSettings = try RancherSettings(of: layout.distribution, files)
        let directory: String = server.map { layout.nodePath($0.directory) } ?? settings.serverDirectory
        set.tokenKeys = server?.readableKeys ?? []
        try add("\(directory)/token", isShared: true)
        for name in ["server-ca", "client-ca"] { try addAuthority("\(directory)/tls/\(name).crt") }
        for path in try paths(in: "\(directory)/tls") + paths(in: "\(directory)/tls/etcd") where Self.isCommon(path) {
            try add(path)
        }
        try addEncryption("\(directory)/cred/encryption-config.json")
        // With an empty `cred`, older servers read nothing from etcd, and create a new token.
        for name in ["encryption-state.json", "passwd", "ipsec.psk"] {
            try add("\(directory)/cred/\(name)", isShared: true)
        }
        for name in Self.rancherFileSettings {
            if let path = settings[name]?.text { try add(path) }
        }
        // With a CIS profile, RKE2 reads this file without a setting; if it is missing, nothing is audited.
        if layout.distribution == "rke2" { try add("/etc/rancher/rke2/audit-policy.yaml") }
        for file in settings.files { try add(layout.nodePath(file)) }
        try addFiles(namedBy: StaticPod.flags(in: settings.apiServerArguments.map { "--\($0)" })) { $0 }
        for name in ["name", "config"] { try add("\(directory)\(RancherServer.etcdDirectory)/\(name)") }
        for path in [NodeLayout.nodePassword, NodeLayout.nodeID] { try add(path) }
        try add(settings["private-registry"]?.text ?? "/etc/rancher/\(layout.distribution)/registries.yaml")
        set.omitted.append("the program \(layout.distribution), and the flags of its service")
    }

    /// Adds the files that a program of the control plane reads at its start, wherever they are.
    private mutating func addFiles(namedBy flags: [String: String], path: (String) -> String?) throws(NodeFailure) {
        for (flag, value) in flags.sorted(by: { $0.key < $1.key }) where value.hasPrefix("/") && flag != "log-file" {
            guard Self.fileWords.contains(where: flag.hasSuffix) else { continue }
            guard let file = path(value) else {
                let problem: String = MisplacedPath(flag, value, .notOnNode(by: nil)).problem
                guard flag != Self.encryptionFlag else {
                    throw NodeFailure("\(problem); backups cannot be decrypted without it")
                }
                set.omitted.append("\(value), which is only in a container")
                continue
            }
            if flag == Self.encryptionFlag, try !addEncryption(file) {
                throw NodeFailure(
                    "\(files.path(file).inert) does not exist, but kube-apiserver names it in --\(flag); backups "
                        + "cannot be decrypted without it")
            }
            if flag == "client-ca-file" { try addAuthority(file) }
            try add(file, isShared: flag.hasPrefix("service-account-"))
            try addKey(ofAuthority: file)
            try addFiles(in: file, path: path)
        }
    }

    private mutating func addAuthority(_ path: String) throws(NodeFailure) {
        let bytes: [UInt8] = try add(path, isShared: true) ?? []
        set.authorities += NodeFileNeeds.fingerprints(in: bytes)
    }

    /// Adds an EncryptionConfiguration, and returns whether it exists.
    @discardableResult
    private mutating func addEncryption(_ path: String) throws(NodeFailure) -> Bool {
        guard try add(path, isShared: true) != nil else { return false }
        // The message of the parser could quote a key.
        guard let document = try? files.document(files.path(path)) else {
            throw NodeFailure("\(files.path(path).inert) is not valid YAML or JSON; correct it first")
        }
        set.encryptionPrefixes = Set(set.encryptionPrefixes + Self.prefixes(of: document)).sorted()
        if set.encryptionPrefixes.contains(where: { $0.hasPrefix("k8s:enc:kms:") }) {
            set.omitted.append("the keys in the KMS")
        }
        return true
    }

    /// How the values begin that an API server with this EncryptionConfiguration can decrypt.
    package static func prefixes(of configuration: Value) -> [String] {
        let providers: [Value] = (configuration["resources"]?.array ?? []).flatMap { $0["providers"]?.array ?? [] }
        var prefixes: [String] = []
        for provider in providers {
            for (kind, settings) in provider.members ?? [:] {
                let version: String = settings["apiVersion"]?.string ?? "v1"
                let keys: [Value] = kind == "kms" ? [settings] : settings["keys"]?.array ?? []
                prefixes += keys.compactMap { $0["name"]?.string }.map { "k8s:enc:\(kind):\(version):\($0):" }
            }
        }
        return prefixes
    }

    /// Adds a file once, and returns its bytes; nil if it does not exist.
    @discardableResult
    private mutating func add(_ given: String, isShared: Bool = false) throws(NodeFailure) -> [UInt8]? {
        let path: String = Self.plain(given)
        let place: String = layout.place(of: path)
        guard NodeFileSet.isPlain(path), !File.isDirectory(place), let bytes = try files.bytes(place) else {
            return nil
        }
        guard !set.files.contains(where: { $0.path == path }) else { return bytes }
        var entry: NodeFileSet.Entry = entry(for: path)
        (entry.content, entry.isShared) = (Base64.encode(bytes), isShared || Self.isCommon(path))
        set.files.append(entry)
        return bytes
    }

    /// The files of a directory, without hidden ones and those that a restore has replaced.
    private func paths(in directory: String) throws(NodeFailure) -> [String] {
        try files.names(in: files.path(directory)).filter { !$0.hasPrefix(".") && !$0.contains(FormerFile.mark) }
            .map { "\(directory)/\($0)" }
    }

    /// Whether a file belongs to an authority or to the service accounts, which all nodes have in common.
    private static func isCommon(_ path: String) -> Bool {
        ["/ca.crt", "/ca.key", "-ca.crt", "-ca.key", "/sa.key", "/sa.pub", "/service.key", "/service.current.key"]
            .contains(where: path.hasSuffix)
    }

    /// A path without `.`, `..` and repeated slashes.
    private static func plain(_ path: String) -> String {
        var names: [Substring] = []
        for name in path.split(separator: "/") where name != "." {
            if name == ".." { _ = names.popLast() } else { names.append(name) }
        }
        return "/" + names.joined(separator: "/")
    }
}
