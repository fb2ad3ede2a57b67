package import Archive
import NodeReading

/// Decides what a restore does with each file of a node.
package struct NodeFilePlan: Sendable {
    /// How the file on this machine compares with that of the backup.
    package enum State: Sendable {
        case missing
        case same
        case different
    }

    /// The files to write, in their order.
    package private(set) var writes: [NodeFileSet.Entry] = []
    /// The paths of the files that stay as they are, although the backup has others.
    package private(set) var left: [String] = []
    /// The paths of the missing manifests that are not written.
    package private(set) var withheld: [String] = []
    package private(set) var unchanged: Int = 0

    /// Plans the files; missing manifests are written only if the restore `startsPods`.
    package init(_ files: [(entry: NodeFileSet.Entry, state: State)], replaces: Bool, startsPods: Bool) {
        // A key of the backup would not fit a certificate that stays.
        let staying: Set<Substring> = Set(files.filter { $0.state == .different }.map { Self.pair(of: $0.entry.path) })
        for (entry, state) in files {
            if state == .same {
                unchanged += 1
            } else if state == .missing, !startsPods, NodeLayout.isManifest(entry.path) {
                withheld.append(entry.path)
            } else if replaces || !staying.contains(Self.pair(of: entry.path)) {
                writes.append(entry)
            } else {
                left.append(entry.path)
            }
        }
        writes.sort { (Self.rank(of: $0.path), $0.path) < (Self.rank(of: $1.path), $1.path) }
    }

    private static func pair(of path: String) -> Substring {
        path.dropLast([".crt", ".key", ".pub"].contains(where: path.hasSuffix) ? 3 : 0)
    }

    /// Pods start after their files exist, and settings change after their certificates.
    ///
    /// The file that describes etcd comes last, so that the node still counts as
    /// erased after an interruption.
    private static func rank(of path: String) -> Int {
        if [NodeLayout.etcdManifest, NodeLayout.parkedManifest].contains(path)
            || path.contains("/system/etcd") && path.hasSuffix(".service")
            || path.hasSuffix("\(RancherServer.etcdDirectory)/config")
        {
            return 2
        }
        return NodeLayout.isManifest(path) ? 1 : [".crt", ".key", ".pem"].contains(where: path.hasSuffix) ? -1 : 0
    }
}
