import Glibc
public import Model
import System

/// The home directory of one member.
///
/// It contains the data of etcd, the marker, the log, the process note and the lock.
///
/// All files of a member are in this directory, so one rename moves all of them to quarantine. `MemberStorage` has
/// the exceptions.
public struct MemberDirectory: Sendable, Hashable, CustomStringConvertible {
    /// The absolute path without a trailing slash.
    public let path: String

    /// Creates the description of a home.
    ///
    /// The directory itself is not created.
    ///
    /// - Throws: `invalidSpec` if the path is not absolute, or contains `.` or `..`.
    public init(_ path: String) throws(NodeError) {
        let parts = path.split(separator: "/")
        guard path.hasPrefix("/"), !parts.isEmpty, !parts.contains("."), !parts.contains(".."), !path.contains("\n")
        else {
            throw .invalidSpec(
                member: path, problem: "the directory \"\(path)\" is not an absolute path without \".\" and \"..\"")
        }
        self.path = "/" + parts.joined(separator: "/")
    }

    public var description: String { path }

    /// The data directory of etcd (`--data-dir`).
    public var dataPath: String { "\(path)/data" }

    public var databasePath: String { "\(dataPath)/member/snap/db" }

    /// When the database was last written; nil if there is none.
    public var lastWrite: Timestamp? { LocalFiles.modified(databasePath) }

    /// The log file, with the standard output and standard error of etcd.
    public var logPath: String { "\(path)/etcd.log" }

    var markerPath: String { "\(path)/lodestone-member" }
    var processNotePath: String { "\(path)/process" }
    var lockPath: String { "\(path)/lock" }

    /// Whether the data directory contains a write-ahead log and a database.
    ///
    /// Both are required, because etcd 3.4 and 3.5 start without an error if one is missing. Without the log, etcd
    /// begins a new log for the old database. Without the database, etcd replays only the entries in the log.
    public var holdsData: Bool {
        LocalFiles.size(databasePath) ?? 0 > 0 && logFile != nil
    }

    /// The oldest file of the write-ahead log; nil if there is none.
    public var logFile: String? { logFiles.first }

    /// The files of the write-ahead log, in order.
    var logFiles: [String] {
        let logs = (try? LocalFiles.names(in: "\(dataPath)/member/wal")) ?? []  // An unreadable log counts as missing.
        return logs.filter { $0.hasSuffix(".wal") }.sorted().map { "\(dataPath)/member/wal/\($0)" }
    }

    /// The directory with the raft snapshots.
    var snapshotsPath: String { "\(dataPath)/member/snap" }

    /// Whether the member has data, or had data before according to its marker.
    ///
    /// True if the marker cannot be read.
    public var hasHeldData: Bool {
        guard !holdsData else { return true }
        do throws(NodeError) {
            return try marker()?.hasHeldData ?? false
        } catch {
            return true
        }
    }

    /// The member in the marker; nil if there is no marker.
    public func owner() throws(NodeError) -> MemberIdentity? {
        try marker()?.identity
    }

    /// Claims the directory for a member, or checks that the member owns it already.
    ///
    /// A missing or empty directory gets a marker with the member.
    ///
    /// - Parameters:
    ///   - identity: The member.
    ///   - addresses: The URLs of the member, which the marker stores for a later adoption.
    /// - Throws: `foreignData` if the marker names another member, cluster or incarnation; `unmarkedData` if there are
    ///   files but no marker; `copiedData` if the directory is a copy of another one that still exists.
    public func claim(for identity: MemberIdentity, at addresses: MemberAddresses? = nil) throws(NodeError) {
        if var found = try marker() {
            guard found.identity == identity else {
                throw .foreignData(directory: path, wanted: identity, found: found.identity)
            }
            if let original = found.original(of: self) {
                throw .copiedData(directory: path, original: original, member: identity)
            }
            guard found.path != path || addresses.map({ $0 != found.addresses }) ?? false else { return }
            found.path = path
            found.addresses = addresses ?? found.addresses
            try? found.write(to: self)  // A full disk must not prevent the start.
            return
        }
        let leftovers = try LocalFiles.names(in: path) ?? []
        // A crash during the first write of the marker leaves only its temporary file.
        guard leftovers.allSatisfy({ "\(path)/\($0)" == "\(markerPath).new" }) else {
            throw .unmarkedData(directory: path)
        }
        try LocalFiles.makeDirectory(path)
        try MemberMarker(identity: identity, path: path, addresses: addresses).write(to: self)
    }

    /// Makes a member of a new record the owner of the directory.
    ///
    /// The record has another uid, but cluster, incarnation and member are the same. Other homes stay unchanged, and
    /// `claim` rejects them.
    public func handOver(to identity: MemberIdentity) throws(NodeError) {
        guard LocalFiles.isDirectory(path) else { return }
        var marker = try marker() ?? MemberMarker(identity: identity, path: path, addresses: nil)
        var heir = marker.identity
        heir.clusterUID = identity.clusterUID
        guard heir == identity else { return }
        marker.identity = identity
        marker.hasHeldData = marker.hasHeldData || holdsData
        marker.path = path
        try marker.write(to: self)
    }

    /// The URLs in the marker; nil if it has none.
    public var addresses: MemberAddresses? { (try? marker())?.addresses }

    /// Writes into the marker that the member has data, if it has any.
    ///
    /// A later loss of the data is then detected.
    func markDataHeld() throws(NodeError) {
        guard var marker = try marker(), !marker.hasHeldData, holdsData else { return }
        marker.hasHeldData = true
        try marker.write(to: self)
    }

    /// Checks that the member has not lost its data.
    ///
    /// A member that had data must not start with an empty directory. With the old token and peer URL, etcd would give
    /// it its old ID and raft would trust the empty log. Acknowledged writes could be lost.
    ///
    /// - Parameters:
    ///   - identity: The member, for the error.
    ///   - mustHoldData: Whether the cluster's record shows that the member had data.
    /// - Throws: `dataLost` if the member had data before and has none now.
    func checkDataKept(by identity: MemberIdentity, mustHoldData: Bool) throws(NodeError) {
        let hasHeldData = try marker()?.hasHeldData ?? false
        guard (hasHeldData || mustHoldData) && !holdsData else { return }
        throw .dataLost(directory: path, member: identity)
    }

    private func marker() throws(NodeError) -> MemberMarker? {
        guard let bytes = try LocalFiles.read(markerPath) else { return nil }
        return MemberMarker(KeyValueText(bytes))
    }
}
