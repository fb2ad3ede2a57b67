package import Diagnosis
import EtcdSettings
import Glibc
import Inspectors
package import Etcd
package import Model
package import NodeReading
import System

/// Changes flags of a member in the files that set them, and leaves the rest of these files as it is.
package struct FlagEditor {
    package let node: NodeDescription
    package let files: NodeFiles

    package init(node: NodeDescription, files: NodeFiles) {
        self.node = node
        self.files = files
    }

    /// Whether a value needs no quotes in any of the files.
    package static func isPlain(_ value: String) -> Bool {
        value.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:/=,[]".contains($0)) }
    }

    /// The flags with which a member without data joins these members, and never starts a cluster of its own.
    package func joining(_ members: [EtcdMember]) -> [String: String] {
        let named: [EtcdMember] = members.map {
            // etcd finds the other members by their peer URLs, so any name will do for them.
            let other: String = EtcdMember.isName($0.name) ? $0.label : $0.id.text
            return EtcdMember(name: $0.hasAddress(of: node.member) ? node.member.name : other, peerURLs: $0.peerURLs)
        }
        var flags: [String: String] = [
            "initial-cluster": MemberChoice.list(named), "initial-cluster-state": "existing",
        ]
        for name in ["discovery", "discovery-srv", "discovery-token", "discovery-endpoints"]
        where node.flags[name] != nil { flags[name] = "" }
        flags["initial-advertise-peer-urls"] = node.member.peerURLs.joined(separator: ",")
        if node.flags["force-new-cluster"] != nil { flags["force-new-cluster"] = "false" }
        return flags
    }

    /// The new contents by path; they are read back as etcd would read them.
    ///
    /// - Throws: `NodeFailure` if the flags cannot be set.
    package func edited(_ flags: [String: String]) throws(NodeFailure) -> [String: [UInt8]] {
        let file: String = (node.configurationFile ?? node.file).inert
        guard let present = try NodeReader(files: files).flags(of: node) else {
            throw NodeFailure("cannot set \(flags.keys.sorted().map { "--\($0)" }.listed): \(file) does not start etcd")
        }
        do {
            return try FlagEdit.contents(setting: flags, in: present) {
                try? NodeReader(files: files.overlaid(with: $0)).flags(of: node)
            }
        } catch {
            let remedy: String =
                switch error.cause {
                case .value: "its new value has a control character or one of $ ` \\; use names and URLs without them"
                case .layout: "write it there once, with a plain value that no other flag shares"
                }
            throw NodeFailure("cannot set --\(error.flag) in \(file): \(remedy), and run the command again")
        }
    }

    /// Writes the edited files as hidden copies, and deletes these again; files that are only planned are left out.
    package func rehearse(_ flags: [String: String]) throws {
        for (path, bytes) in try edited(flags) where File.isTaken(path) {
            let copy: String = "\(FormerFile.hidden(path)).trial"
            defer { LinkGuard.unlink(copy) }
            try LinkGuard.require(path)
            // This fails for an immutable file.
            if access(path, W_OK) != 0, [EPERM, EROFS].contains(errno) { throw FileError(path, errno: errno) }
            try Self.keep(bytes, of: path, as: copy)
        }
    }

    /// Sets the flags; each file is kept once as a hidden one with the time.
    ///
    /// The kubelet and systemd ignore hidden files, so the member may run meanwhile.
    package func write(_ flags: [String: String], at time: Timestamp) throws {
        for (path, bytes) in try edited(flags).sorted(by: { $0.key < $1.key }) {
            guard let former = try files.bytes(path) else {
                try Self.createDropIn(path, bytes)
                continue
            }
            let kept: String = FormerFile.name(of: FormerFile.hidden(path), at: time)
            if !File.isTaken(kept) { try Self.keep(former, of: path, as: kept) }
            try Files.rewrite(path, with: bytes)
        }
    }

    /// The copy has the attributes of the file, so that etcd can read it if the user moves it back.
    private static func keep(_ bytes: [UInt8], of path: String, as kept: String) throws(FileError) {
        do throws(SystemError) {
            let attributes: FileAttributes? = try FileAttributes(of: path)
            LinkGuard.unlink("\(kept).new")
            try File.write(bytes, through: "\(kept).new", to: kept, flags: O_EXCL) { (descriptor) throws(SystemError) in
                try attributes?.give(to: descriptor, kept)
            }
        } catch {
            throw FileError(kept, errno: error.code)
        }
    }

    /// systemd warns about a drop-in that not all users can read, and shows its content to all of them anyway.
    private static func createDropIn(_ path: String, _ bytes: [UInt8]) throws(FileError) {
        let directory: String = File.parent(path)
        if !File.isDirectory(directory) {
            try Files<FileError>.makeDirectory(directory)
            guard LinkGuard.chmod(directory, 0o755) == 0 else { throw FileError(directory, errno: errno) }
        }
        try Files.rewrite(path, with: bytes)
        guard LinkGuard.chmod(path, 0o644) == 0 else { throw FileError(path, errno: errno) }
    }
}
