import Glibc
import Inspectors
import Model
import System
import Telemetry
import Threads

/// The files with trends on this controller's disk, one for each cluster.
///
/// Its work runs on a thread of its own, one piece at a time. No file stays open.
actor TrendShelf {
    /// The record that a file belongs to; a later cluster with the same name has another uid.
    struct Owner: Sendable, Hashable {
        let namespace: String
        let name: String
        let uid: String

        /// Names of records have no underscore.
        var fileName: String { "\(namespace)_\(name)_\(uid)" }
    }

    /// The ending of a file that was set aside.
    private static let aside: String = ".damaged"

    private let root: String
    private let logger: Logger
    private let executor: BlockingExecutor = BlockingExecutor()

    nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    /// Creates the shelf in a directory, which is made with the first file.
    init(in root: String, logger: Logger) { (self.root, self.logger) = (root, logger) }

    /// Runs work on the shelf's thread, without any other work in between.
    func perform<Answer: Sendable>(_ work: @Sendable (isolated TrendShelf) -> Answer) -> Answer { work(self) }

    /// Stores samples and marks; a file that is not this record's in this format is set aside first.
    func add(_ samples: [TrendSample], _ marks: [TrendMark], of owner: Owner) throws(SystemError) {
        let (path, header) = (path(of: owner), TrendFormat.header(uid: owner.uid))
        if !File.isDirectory(root) { try File.makeDirectory(root) }
        let descriptor = try File.open(path, O_RDWR | O_CREAT)
        defer { close(descriptor) }
        let file = TrendFile(descriptor: descriptor, path: path)
        if try file.header() != header {
            guard File.size(path) == 0 else {
                try File.move(path, to: path + Self.aside)
                logger.warning(
                    "The file with the trends of a cluster is damaged, or from a later version. It was set aside, and "
                        + "the trends begin again", ["file": .text(path + Self.aside)])
                return try add(samples, marks, of: owner)
            }
            try file.write(header, at: 0)
        }
        try file.add(samples, marks)
    }

    /// The stored trends, with samples and marks that are not stored yet.
    func trends(
        of owner: Owner, _ query: TrendQuery, at now: Timestamp, adding samples: [TrendSample], _ marks: [TrendMark]
    ) -> ClusterTrends {
        let path = path(of: owner)
        var problem = ""
        do throws(SystemError) {
            let descriptor = try File.open(path, O_RDONLY)
            defer { close(descriptor) }
            let file = TrendFile(descriptor: descriptor, path: path)
            if try file.header() == TrendFormat.header(uid: owner.uid) {
                return try file.trends(query, at: now, adding: samples, marks)
            }
            problem = "the file with earlier values is damaged, or from a later version"
        } catch {
            if error.code != ENOENT { problem = "the controller cannot read earlier values (\(error.reason))" }
        }
        let unstored = try? TrendFile(descriptor: nil, path: path).trends(query, at: now, adding: samples, marks)
        var trends = unstored ?? ClusterTrends(unknown: query, at: now)
        trends.message = problem
        return trends
    }

    /// The records that have files.
    func owners() throws(SystemError) -> Set<Owner> {
        Set(
            (try File.names(in: root) ?? []).compactMap { name in
                let parts = name.dropLast(name.hasSuffix(Self.aside) ? Self.aside.count : 0).split(separator: "_")
                guard parts.count == 3 else { return nil }
                return Owner(namespace: String(parts[0]), name: String(parts[1]), uid: String(parts[2]))
            })
    }

    /// Deletes the files of a record.
    func remove(_ owner: Owner) throws(SystemError) {
        for ending in ["", Self.aside] { try File.removeTree(path(of: owner) + ending) }
    }

    private func path(of owner: Owner) -> String { "\(root)/\(owner.fileName)" }
}

extension TrendShelf.Owner {
    init(_ metadata: ObjectMeta) { self.init(namespace: metadata.namespace, name: metadata.name, uid: metadata.uid) }
}
