package import Archive
package import Diagnosis
package import EtcdSettings
import Glibc
import Manifests
package import Model
import System

/// Reads the files of a Kubernetes node, which may be mounted below another directory.
package struct NodeFiles: Sendable {
    /// The directory that stands for `/`, without a final slash; empty for this machine itself.
    package var root: String
    /// Reads a file by its path on this machine.
    var read: @Sendable (String) throws(FileError) -> [UInt8] = { (path) throws(FileError) in
        try Files.readFound(path, limit: 1 << 20)
    }
    /// Lists the files of a directory on this machine, sorted; none if it does not exist.
    var list: @Sendable (String) throws(FileError) -> [String] = { (path) throws(FileError) in
        (try Files<FileError>.names(in: path) ?? []).filter { !File.isDirectory("\(path)/\($0)") }
    }

    /// The systemd that runs the units; nil for saved and mounted files.
    var systemd: Systemd?
    /// The files that are only in memory, so that systemd does not know their content.
    private(set) var planned: Set<String> = []

    package init(root: String = "") {
        self.root = root
        systemd = root.isEmpty ? Systemd.running : nil
    }

    /// A machine whose files come from elsewhere than the disk.
    init(
        root: String = "", read: @escaping @Sendable (String) throws(FileError) -> [UInt8],
        list: @escaping @Sendable (String) throws(FileError) -> [String] = { _ in [] }
    ) {
        self.root = root
        self.read = read
        self.list = list
    }

    /// The path on this machine of a path of the node.
    package func path(_ path: String) -> String { root + (path.hasPrefix("/") ? path : "/\(path)") }

    /// The bytes of a file; nil if it does not exist.
    ///
    /// - Throws: `NodeFailure` if it cannot be read, so that missing rights never look like a missing file.
    package func bytes(_ file: String) throws(NodeFailure) -> [UInt8]? {
        do {
            return try read(file)
        } catch {
            if [ENOENT, ENOTDIR].contains(where: { error == FileError(file, errno: $0) }) { return nil }
            throw Self.failure(error, of: file)
        }
    }

    /// Whether a file exists, also if it cannot be read.
    package func exists(_ file: String) -> Bool {
        do {
            return try bytes(file) != nil
        } catch {
            return File.exists(file)
        }
    }

    /// A machine that has only the files of a backup.
    package static func saved(_ set: NodeFileSet, at root: String) -> NodeFiles {
        NodeFiles(root: root) { (path) throws(FileError) in throw FileError(path, errno: ENOENT) }.overlaid(
            with: Dictionary(set.files.map { (root + $0.path, $0.bytes) }) { $1 })
    }

    /// The same machine, with these contents in place of its files; nothing is written.
    package func overlaid(with contents: [String: [UInt8]]) -> NodeFiles {
        var files: NodeFiles = self
        files.planned.formUnion(contents.keys)
        files.read = { [read] (path) throws(FileError) in
            if let bytes = contents[path] { bytes } else { try read(path) }
        }
        files.list = { [list] (path) throws(FileError) in
            let added: [String] = contents.keys.filter { Self.directory(of: $0) == path }.map {
                String($0.dropFirst(path.count + 1))
            }
            return Set(try list(path) + added).sorted()
        }
        return files
    }

    /// The names of the files in a directory, sorted; none if it does not exist.
    package func names(in directory: String) throws(NodeFailure) -> [String] {
        do {
            return try list(directory)
        } catch {
            throw Self.failure(error, of: directory)
        }
    }

    private static func failure(_ error: FileError, of path: String) -> NodeFailure {
        let remedy = error == FileError(path, errno: EACCES) ? "; run the command as root, with sudo" : ""
        return NodeFailure("cannot read \(path.inert): \(error.reason)\(remedy)")
    }

    /// The first document of a YAML or JSON file; nil if the file does not exist.
    package func document(_ file: String) throws(NodeFailure) -> Value? {
        guard let bytes = try bytes(file) else { return nil }
        do {
            return try YAML.documents(bytes).first ?? [:]
        } catch {
            throw NodeFailure("\(file.inert): \(error)")
        }
    }

    /// A file with settings of etcd; nil if it does not exist.
    func settings(_ file: String) throws(NodeFailure) -> SettingsFile? {
        guard let bytes = try bytes(file) else { return nil }
        guard !bytes.contains(0) else { throw Self.notText(file) }
        return SettingsFile(file, bytes)
    }

    /// The text of a file; nil if it does not exist.
    package func text(_ file: String) throws(NodeFailure) -> String? {
        guard let bytes = try bytes(file) else { return nil }
        guard let text = String(utf8File: bytes) else { throw Self.notText(file) }
        return text
    }

    private static func notText(_ file: String) -> NodeFailure {
        NodeFailure("\(file.inert) is not UTF-8 text; save it as UTF-8")
    }

    /// The flags in a configuration file of etcd; nil if it does not exist.
    package func configuration(_ file: String) throws(NodeFailure) -> FlagSet? {
        guard let settings = try settings(file) else { return nil }
        do {
            return try ConfigurationFile.flags(in: settings)
        } catch {
            throw NodeFailure("\(file.inert): \(error)")
        }
    }

    /// The files `STEM.crt` and `STEM.key`; nil if one of them does not exist.
    func keyPair(_ stem: String) throws(NodeFailure) -> NodeDescription.KeyPair? {
        let pair = NodeDescription.KeyPair(certificate: "\(stem).crt", key: "\(stem).key")
        guard try bytes(pair.certificate) != nil, try bytes(pair.key) != nil else { return nil }
        return pair
    }

    /// The name of this machine.
    package static var hostName: String {
        String(decoding: (try? File.read("/proc/sys/kernel/hostname")) ?? [], as: UTF8.self).trimmed
    }

    package static func directory(of file: String) -> String {
        String(file[..<(file.lastIndex(of: "/") ?? file.startIndex)])
    }
}
