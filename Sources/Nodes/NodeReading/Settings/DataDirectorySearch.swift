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
        let database: String = MemberDisk(directory, logDirectory: nil).database
        let revision: Int64? = try? BucketList(of: DatabaseFile(path: database, isLockIgnored: true)).latestRevision()
        return revision == 1 ? nil : revision
    }

    /// The directory that the node's files name; without such files, the only usual one with data.
    ///
    /// - Throws: `NodeFailure` if there are several or none, or if a file cannot be read.
    package func directory() throws(NodeFailure) -> String {
        var found: [String] = try named().sorted()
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

    private func named() throws(NodeFailure) -> [String] {
        let reader: NodeReader = NodeReader(files: files)
        let services: [String] = try reader.services().compactMap(\.dataDirectory)
        guard let name = reader.distribution() else { return services }
        guard name == "kubeadm" else {
            // The file that describes the etcd of k3s is lost together with its data.
            return [files.path(try RancherSettings(of: name, files).serverDirectory) + RancherServer.etcdDirectory]
        }
        return [try reader.read(name).dataDirectory].compactMap(\.self)
    }
}
