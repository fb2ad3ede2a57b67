package import Etcd
import Model
import System

/// Reads the data of a member on this machine without changing it, also while its etcd runs.
package struct MemberDisk: Sendable {
    package let database: String
    /// The files of the write-ahead log, in order.
    package let logFiles: [String]
    /// Whether a recovery has moved the data, and has not yet put its result in place.
    package let isHeld: Bool

    /// The end of the name that the data has during a recovery.
    package static let heldMark: String = ".recovering"
    /// The file that marks a directory as a recovery's copy, which has never served a client.
    package static let copyMark: String = "copy-of-recovery"

    package init(_ dataDirectory: String, logDirectory: String?) {
        let own: String = "\(dataDirectory)/member"
        // An etcd that was started meanwhile on no data has left no raft snapshot.
        let isHeld: Bool =
            File.isDirectory(own + Self.heldMark)
            && (File.exists("\(own)/\(Self.copyMark)")
                || !Self.names("\(own)/snap").contains { $0.hasSuffix(".snap") })
        func place(_ path: String) -> String {
            isHeld && File.isDirectory(path + Self.heldMark) ? path + Self.heldMark : path
        }
        self.init(member: place(own), log: logDirectory.map(place), isHeld: isHeld)
    }

    private init(member: String, log: String?, isHeld: Bool) {
        let log: String = log ?? "\(member)/wal"
        self.isHeld = isHeld
        database = RaftSnapshot.database(in: "\(member)/snap")
        logFiles = Self.names(log).filter { $0.hasSuffix(".wal") }.map { "\(log)/\($0)" }
    }

    /// The data that repairs have set aside, the newest first.
    static func setAside(in dataDirectory: String, logDirectory: String?) -> [MemberDisk] {
        names(dataDirectory).filter { $0.hasPrefix("member" + FormerFile.mark) }.reversed().map { name in
            let ending: Substring = name.dropFirst("member".count)
            return MemberDisk(member: "\(dataDirectory)/\(name)", log: logDirectory.map { $0 + ending }, isHeld: false)
        }
    }

    private static func names(_ path: String) -> [String] { ((try? File.entries(of: path)) ?? []).sorted() }

    /// The IDs of the member and its cluster; nil without a readable log.
    package var identity: RaftIdentity? { logFiles.compactMap(RaftIdentity.init(logFile:)).last }

    /// The database, and the changes that only the write-ahead log has; this blocks the thread.
    package func history() throws(DatabaseError) -> (DatabaseFile, [RevisionChange]) {
        let file: DatabaseFile = try DatabaseFile(path: database, isLockIgnored: true)
        let tail: LogTail = LogTail(files: logFiles, after: try file.storedMembers().index)
        return (file, try TailChanges(of: tail, after: file).changes)
    }

    /// The revision of the last write; this blocks the thread.
    package func lastWrite() throws(DatabaseError) -> Int64 {
        let (file, tail): (DatabaseFile, [RevisionChange]) = try history()
        if let last = tail.last { return last.revision }
        return try HistoryComparison.lastWrite(in: file)
    }

    /// The members of raft, by all files of the member; nil if the database cannot be read.
    ///
    /// This reads the write-ahead log since the last raft snapshot.
    package var stored: StoredMembers? {
        (try? DatabaseFile.storedMembers(ofRunningMemberAt: database))?
            .completed(snapshots: File.parent(database), logFiles: logFiles)
    }
}
