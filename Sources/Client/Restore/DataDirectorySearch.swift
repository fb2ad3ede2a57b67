import Model

/// Finds the data directory of the etcd on this machine, also while that etcd is stopped.
struct DataDirectorySearch {
    let files: NodeFiles

    /// The files in which packages and Ansible's roles set the directory; systemd prefers them in this order.
    private static let settings: [String] = [
        "/etc/default/etcd", "/etc/etcd.env", "/etc/etcd/etcd.env", "/etc/etcd/etcd.conf",
        "/etc/systemd/system/etcd.service", "/lib/systemd/system/etcd.service",
    ]
    private static let usual: [String] = ["/var/lib/etcd", "/var/lib/etcd/default", "/var/lib/etcd/default.etcd"]

    /// Whether a directory has the data of a member.
    static func hasData(_ directory: String) -> Bool { InputFile.exists("\(directory)/member/snap") }

    /// The only directory with data; on an erased machine, the only one that a file names.
    ///
    /// - Throws: `CommandFailure` if there are several or none, or if a file cannot be read.
    func directory() throws(CommandFailure) -> String {
        let named: Set<String> = Set(try ofDistributions() + [try ofService()].compactMap(\.self))
        let filled: Set<String> = named.union(Self.usual.map(files.path)).filter(Self.hasData)
        let found: [String] = (filled.isEmpty ? named : filled).sorted()
        guard found.count == 1, let only = found.first else {
            throw CommandFailure(
                found.isEmpty
                    ? "no data directory of etcd was found on this machine; replace --find-data-dir with --data-dir"
                    : "this machine has the data directories \(found.joined(separator: " and ").inert); replace "
                        + "--find-data-dir with --data-dir and one of them")
        }
        return only
    }

    private func ofDistributions() throws(CommandFailure) -> [String] {
        let layout: NodeLayout = NodeLayout(distribution: "kubeadm", files: files)
        let manifest: String = layout.place(of: "\(NodeLayout.manifests)/etcd.yaml")
        var found: [String?] = []
        if let pod = try files.document(manifest).flatMap(StaticPod.init) {
            found.append(pod.flags["data-dir"].map { files.path(pod.nodePath($0)) })
        }
        for program in ["k3s", "rke2"] {
            let data: String =
                files.path(try RancherSettings(of: program, files).serverDirectory) + RancherServer.etcdDirectory
            if InputFile.exists(data) { found.append(data) }
        }
        return found.compactMap(\.self)
    }

    private func ofService() throws(CommandFailure) -> String? {
        for file in Self.settings {
            let text: String = String(decoding: try files.bytes(files.path(file)) ?? [], as: UTF8.self)
            if let directory = Self.directory(namedIn: text) { return files.path(directory) }
        }
        return nil
    }

    /// The last absolute path that a unit or a file of variables gives to `--data-dir` or `ETCD_DATA_DIR`.
    static func directory(namedIn text: String) -> String? {
        let lines: [Substring] = text.split(whereSeparator: \.isNewline).filter { !String($0).trimmed.hasPrefix("#") }
        let words: [Substring] = lines.flatMap { $0.split { $0.isWhitespace || "=\"'\u{FEFF}".contains($0) } }
        let paths: [Substring] = zip(words, words.dropFirst()).compactMap { name, value in
            ["--data-dir", "ETCD_DATA_DIR"].contains(name) && value.hasPrefix("/") ? value : nil
        }
        // A path with a variable of the shell or of systemd is not known here.
        return paths.last.flatMap {
            $0.contains("$") || $0.contains("%") ? nil : "/" + $0.split(separator: "/").joined(separator: "/")
        }
    }
}
