public import Model
import System

/// A home or a process of a member that was found below the data root, with or without a record.
public struct MemberHome: Sendable, Equatable {
    /// The namespace, cluster, incarnation and member name, taken from the path below the data root.
    public var place: [String]
    /// The path on its machine, for messages.
    public var path: String
    /// The member in the marker; nil if the marker is missing or unreadable.
    public var owner: MemberIdentity?
    /// The process that uses the data; nil if there is none.
    public var pid: Int32?
    /// The client URL of the process; empty if there is none.
    public var clientURL: String
    /// The URL of the process for other members; empty if there is none.
    public var peerURL: String
    /// Whether the home contains a write-ahead log and a database.
    public var holdsData: Bool
    /// When the database was last written; nil if there is none.
    public var lastWrite: Timestamp?

    /// Creates the description of a home below `root`.
    package init(
        place: [String], below root: String, owner: MemberIdentity?, pid: Int32?, clientURL: String,
        peerURL: String = "", holdsData: Bool, lastWrite: Timestamp? = nil
    ) {
        self.place = place
        path = ([root] + place).joined(separator: "/")
        self.owner = owner
        self.pid = pid
        self.clientURL = clientURL
        self.peerURL = peerURL
        self.holdsData = holdsData
        self.lastWrite = lastWrite
    }

    /// Finds all homes below a data root, ordered by path.
    ///
    /// Processes whose home was deleted are included.
    ///
    /// The quarantine is not searched.
    ///
    /// - Throws: `NodeError` if a directory cannot be read.
    static func all(
        below root: MemberDirectory
    ) throws(NodeError) -> [(home: MemberHome, directory: MemberDirectory)] {
        var paths: Set<String> = []
        // No namespace begins with a dot: such directories contain copies for restores.
        for namespace in try directories(in: root.path)
        where namespace != "\(root.path)/quarantine" && !namespace.hasPrefix("\(root.path)/.") {
            for cluster in try directories(in: namespace) {
                for incarnation in try directories(in: cluster) {
                    paths.formUnion(try directories(in: incarnation))
                }
            }
        }
        let processes = ProcessTable.processes(below: root)
        paths.formUnion(processes.keys)
        var homes: [(MemberHome, MemberDirectory)] = []
        for path in paths.sorted() {
            let directory = try MemberDirectory(path)
            let process = processes[path]
            let home = MemberHome(
                place: path.dropFirst(root.path.count).split(separator: "/").map(String.init), below: root.path,
                owner: (try? directory.owner()) ?? nil,  // Unreadable: unknown owner.
                pid: process?.pid, clientURL: process?.addresses.client ?? "",
                peerURL: process?.addresses.peer ?? "", holdsData: directory.holdsData,
                lastWrite: directory.lastWrite)
            homes.append((home, directory))
        }
        return homes
    }

    private static func directories(in path: String) throws(NodeError) -> [String] {
        (try LocalFiles.names(in: path) ?? []).map { "\(path)/\($0)" }.filter { LocalFiles.isDirectory($0) }
    }
}
