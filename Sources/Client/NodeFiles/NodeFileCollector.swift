import Archive
import Glibc
import Model
// A build of the whole module finds the members of `timespec` only here.
import SwiftOverlayShims
import System

/// Reads the files with which an erased control-plane node runs again.
///
/// The credentials of the kubelet are left out: it renews them by itself, so a copy would expire unnoticed.
struct NodeFileCollector {
    private let layout: NodeLayout
    private var set: NodeFileSet = NodeFileSet()
    private var files: NodeFiles { layout.files }

    private static let encryptionFlag: String = "encryption-provider-config"
    /// The settings of k3s and RKE2 that name a file which the control plane reads at its start.
    private static let rancherFileSettings: [String] = [
        "token-file", "agent-token-file", "datastore-cafile", "datastore-certfile", "datastore-keyfile",
        "pod-security-admission-config-file", "audit-policy-file", "cloud-provider-config",
    ]

    /// Reads the files of the node whose etcd this is.
    ///
    /// - Throws: `CommandFailure` if a file cannot be read, or if the encryption configuration is missing.
    static func collect(_ layout: NodeLayout, etcd: DistributionEtcd) throws(CommandFailure) -> NodeFileSet {
        var collector: NodeFileCollector = NodeFileCollector(layout)
        (collector.set.node, collector.set.distribution) = (etcd.name ?? NodeFiles.hostName, layout.distribution)
        collector.set.dataDirectory = etcd.dataDirectory.map { plain(layout.nodePath($0)) }
        if layout.isKubeadm { try collector.addKubeadm() } else { try collector.addRancher(etcd.server) }
        collector.set.files.sort { $0.path < $1.path }
        collector.set.authorities = Set(collector.set.authorities).sorted()
        return collector.set
    }

    private init(_ layout: NodeLayout) { self.layout = layout }

    private mutating func addKubeadm() throws(CommandFailure) {
        let pki: String = "\(NodeLayout.kubernetes)/pki"
        try addAuthority("\(pki)/ca.crt")
        for program in StaticPod.Program.allCases {
            let manifest: String = "\(NodeLayout.manifests)/\(program.rawValue).yaml"
            guard let pod = try files.document(layout.place(of: manifest)).flatMap(StaticPod.init) else { continue }
            try add(manifest)
            try addFiles(namedBy: pod.flags, path: pod.nodePath)
        }
        for directory in [pki, "\(pki)/etcd", NodeLayout.manifests] {
            for path in try paths(in: directory) { try add(path) }
        }
        for name in ["admin", "super-admin", "controller-manager", "scheduler"] {
            try add("\(NodeLayout.kubernetes)/\(name).conf")
        }
        for path in NodeLayout.kubeletSettings { try add(path) }
    }

    /// The server issues all other certificates again when it starts.
    private mutating func addRancher(_ server: RancherServer?) throws(CommandFailure) {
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
        try add(NodeLayout.nodePassword)
    }

    /// Adds the files that etcd or kube-apiserver reads at its start, wherever they are.
    private mutating func addFiles(namedBy flags: [String: String], path: (String) -> String) throws(CommandFailure) {
        for (flag, value) in flags.sorted(by: { $0.key < $1.key }) where value.hasPrefix("/") && flag != "log-file" {
            guard ["file", "config", "key", "certificate"].contains(where: flag.hasSuffix) else { continue }
            let file: String = path(value)
            if flag == Self.encryptionFlag, try !addEncryption(file) {
                throw CommandFailure(
                    "\(files.path(file).inert) does not exist, but kube-apiserver names it in --\(flag); backups "
                        + "cannot be decrypted without it")
            }
            if flag == "client-ca-file" { try addAuthority(file) }
            try add(file, isShared: flag.hasPrefix("service-account-"))
            // No flag of these programs names the key of an authority.
            if file.hasSuffix("ca.crt") { try add("\(file.dropLast(3))key") }
        }
    }

    private mutating func addAuthority(_ path: String) throws(CommandFailure) {
        let bytes: [UInt8] = try add(path, isShared: true) ?? []
        set.authorities += NodeFileNeeds.fingerprints(in: bytes)
    }

    /// Adds an EncryptionConfiguration, and returns whether it exists.
    @discardableResult
    private mutating func addEncryption(_ path: String) throws(CommandFailure) -> Bool {
        guard try add(path, isShared: true) != nil else { return false }
        // The message of the parser could quote a key.
        guard let document = try? files.document(files.path(path)) else {
            throw CommandFailure("\(files.path(path).inert) is not valid YAML or JSON; correct it first")
        }
        set.encryptionPrefixes = Set(set.encryptionPrefixes + Self.prefixes(of: document)).sorted()
        return true
    }

    /// How the values begin that an API server with this EncryptionConfiguration can decrypt.
    static func prefixes(of configuration: Value) -> [String] {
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
    private mutating func add(_ given: String, isShared: Bool = false) throws(CommandFailure) -> [UInt8]? {
        let path: String = Self.plain(given)
        let place: String = layout.place(of: path)
        guard NodeFileSet.isPlain(path), !File.isDirectory(place), let bytes = try files.bytes(place) else {
            return nil
        }
        guard !set.files.contains(where: { $0.path == path }) else { return bytes }
        var (entry, status): (NodeFileSet.Entry, stat) = (NodeFileSet.Entry(), stat())
        (entry.path, entry.content, entry.isShared) = (path, Base64.encode(bytes), isShared || Self.isCommon(path))
        if stat(place, &status) == 0 {
            (entry.mode, entry.modified) = (Int(status.st_mode & 0o777), status.st_mtim.tv_sec)
        }
        set.files.append(entry)
        return bytes
    }

    /// The files of a directory, without hidden ones and those that a restore has replaced.
    private func paths(in directory: String) throws(CommandFailure) -> [String] {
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
