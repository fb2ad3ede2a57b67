import Model

/// A path in the settings of a member that does not lead etcd to the same usable files as this command.
package struct MisplacedPath: Sendable, Equatable {
    package enum Flaw: Sendable, Equatable {
        /// The path exists only in the container; `by` names what covers it, and is nil outside all volumes.
        case notOnNode(by: String?)
        case readOnly(by: String)
        /// This part of the data directory is at another place of the node.
        case apart(String)
    }

    /// The flag that names the path, without its dashes.
    package let flag: String
    /// The path as etcd sees it.
    package let path: String
    package let flaw: Flaw

    package init(_ flag: String, _ path: String, _ flaw: Flaw) {
        self.flag = flag
        self.path = path
        self.flaw = flaw
    }

    /// Whether etcd writes its data there; otherwise it reads a file.
    package var isData: Bool { ["data-dir", "wal-dir"].contains(flag) }

    /// Whether etcd can run with it, on data that is gone after its next stop.
    var losesData: Bool { if case .notOnNode = flaw { isData } else { false } }

    package var problem: String {
        let subject: String = "\(path.inert) of --\(flag.inert)"
        switch flaw {
        case .notOnNode(nil): return "\(subject) leads into no volume of the Pod, so it exists only in the container"
        case .notOnNode(let setting?): return "\(setting.inert) hides the node's files at \(subject) from etcd"
        case .readOnly(let setting): return "\(setting.inert) makes \(subject) read-only for etcd"
        case .apart(let place): return "\(subject) is at \(place.inert) on the node, apart from the rest of the data"
        }
    }

    /// The change of the manifest or the unit that removes the flaw.
    package func step(in file: String, isPod: Bool) -> String {
        let change: String =
            switch flaw {
            case .notOnNode where isPod:
                "mount a hostPath volume at \(path), or set --\(flag) to a path in such a volume"
            case .notOnNode: "remove that setting, or set --\(flag) to a path that it does not hide"
            case .readOnly where isPod: "remove readOnly from that mount"
            case .readOnly: "add ReadWritePaths=\(path)"
            case .apart: "remove that mount or link, after you have stopped etcd and moved the files to the others"
            }
        return "In \(file), \(change).".inert
    }
}
