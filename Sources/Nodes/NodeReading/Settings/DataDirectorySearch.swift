package import Diagnosis
import Etcd
import Model
import System

/// Finds the data directory of the etcd on this machine, also while that etcd is stopped.
package struct DataDirectorySearch {
    package let files: NodeFiles

    package init(files: NodeFiles) {
        self.files = files
    }

    static let usual: [String] = ["/var/lib/etcd", "/var/lib/etcd/default", "/var/lib/etcd/default.etcd"]

    /// Whether a directory has the data of a member.
    package static func hasData(_ directory: String) -> Bool { File.exists("\(directory)/member/snap") }

    /// The revision of the data in a directory; nil if no key was ever written there.
    package static func revision(in directory: String) -> Int64? {
        let revision: Int64? = latestRevision(of: MemberDisk(directory, logDirectory: nil))
        return revision == 1 ? nil : revision
    }

    /// Nil if the database cannot be read.
    static func latestRevision(of disk: MemberDisk) -> Int64? {
        try? BucketList(of: DatabaseFile(path: disk.database, isLockIgnored: true)).latestRevision()
    }

    /// The directory that the node's files name; without such files, the only usual one with data.
    ///
    /// `member` selects among several members.
    ///
    /// - Throws: `NodeFailure` if there are several or none, or if a file cannot be read.
    package func directory(of member: String? = nil) throws(NodeFailure) -> String {
        var found: [String] = try named(member).map { [$0] } ?? []
        // A usual directory may be left from before a move, and a service that runs a container hides its own.
        if found.isEmpty, try EtcdUnit(files: files).paths().isEmpty {
            found = Self.usual.map(files.path).filter(Self.hasData)
        }
        guard found.count == 1, let only = found.first else {
            throw NodeFailure(
                found.isEmpty
                    ? "no data directory of etcd was found on this machine; replace --find-data-dir with --data-dir"
                    : "this machine has the data directories \(found.joined(separator: " and ").inert); replace "
                        + "--find-data-dir with --data-dir and one of them")
        }
        return only
    }

    private func named(_ member: String?) throws(NodeFailure) -> String? {
        let reading: Result<NodeDescription?, NodeFailure> = try NodeMembers(on: files).target(member)
        if case .failure = reading, let name = NodeReader(files: files).distribution(), name != "kubeadm" {
            // The file that describes the etcd of k3s is lost together with its data.
            return files.path(try RancherSettings(of: name, files).serverDirectory) + RancherServer.etcdDirectory
        }
        guard let node = try reading.get(), let directory = node.dataDirectory else { return nil }
        // An erased node may get a new name, but keys under another name may be those of another cluster.
        if let member, let name = node.name, !NodeMembers.means(member, node), NodeMembers.mayHaveKeys(node) {
            throw NodeFailure(
                "the etcd of this machine is \(name.inert) and not \(member.inert), and it has data; if this is the right "
                    + "machine, replace --find-data-dir with --data-dir \(shell: directory)")
        }
        return directory
    }
}
