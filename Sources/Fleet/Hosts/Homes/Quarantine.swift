import Glibc
public import Model
import Synchronization
import System

/// A directory for homes of members that are no longer needed.
///
/// Homes are moved there instead of being deleted.
///
/// Each home contains a note with the reason, the actor and the time. The quarantine must be on the same file system as
/// the homes, because one rename moves a whole home.
public struct Quarantine: Sendable {
    public struct Entry: Sendable, Equatable {
        /// The current path of the home.
        public var path: String
        /// The member that owned the home; nil if its marker is missing or unreadable.
        public var owner: MemberIdentity?
        /// The original path of the home.
        public var origin: String
        public var reason: String
        /// The user or component that moved the home.
        public var actor: String
        /// The time of the move.
        public var at: Timestamp
        /// Whether the home holds a copy of another cluster's data; nil if its data may exist only here.
        public var copy: Copy?
        /// The record of the cluster as JSON, if the home was moved because the cluster was deleted.
        public var record: String?
        /// The size of all files in bytes, which a ``MemberHost`` adds.
        public var size: Int64?
        /// When the database was last written, which a ``MemberHost`` adds; nil if the home contains none.
        public var lastWrite: Timestamp?

        /// The name of the entry, by which it is taken back.
        public var name: String { path.split(separator: "/").last.map(String.init) ?? "" }
    }

    /// The state of a copy of another cluster's data.
    public enum Copy: String, Sendable {
        case complete
        /// The copy was not complete yet.
        case partial
    }

    /// The directory with the entries.
    public let path: String
    private let memory: PurgeMemory = PurgeMemory()

    /// Creates the quarantine of a data root: its subdirectory `quarantine`.
    public init(root: MemberDirectory) {
        path = "\(root.path)/quarantine"
    }

    /// Moves a home into quarantine.
    ///
    /// The note is written before the move, so every home in quarantine has one. Data on another disk or in memory is
    /// moved into the home first.
    ///
    /// - Parameters:
    ///   - directory: the home.
    ///   - reason: the reason for the move.
    ///   - actor: the user or component that moves the home.
    ///   - copy: whether the home holds a copy of another cluster's data. Of these, only the newest complete copy and a
    ///     newer partial one are kept for each member.
    ///   - record: the record of a deleted cluster as JSON, from which the cluster can be created again.
    ///   - now: the time of the move.
    /// - Returns: the entry; nil if the home does not exist.
    /// - Throws: `inUse` if a process uses the home, `locked` if a process is being started, `otherFileSystem` if the
    ///   quarantine is on another file system.
    public func take(
        _ directory: MemberDirectory, reason: String, actor: String, copy: Copy? = nil, record: String? = nil,
        at now: Timestamp = .now
    ) throws(NodeError) -> Entry? {
        try withIdleHome(directory) { () throws(NodeError) in
            let owner = try directory.owner()
            do throws(NodeError) {
                try MemberStorage(home: directory).gather()
            } catch {
                // Otherwise the data stays where it is, and the home keeps its link to it.
                if Task.isCancelled { throw error }
            }
            var entry = Entry(
                path: "", owner: owner, origin: directory.path, reason: reason, actor: actor,
                at: now.wholeSeconds, copy: copy, record: record)  // The note stores whole seconds.
            try Self.writeNote(entry, in: directory.path)
            entry.path = try freePath(for: entry)
            try move(directory, to: entry.path)
            if let copy, let owner { try removeCopies(of: owner, before: entry.path, copy) }
            return entry
        }
    }

    /// Deletes the copies that a newer one replaces.
    private func removeCopies(of owner: MemberIdentity, before newest: String, _ copy: Copy) throws(NodeError) {
        for entry in try entries() where entry.path != newest && entry.owner == owner {
            guard let old = entry.copy, copy == .complete || old == .partial else { continue }
            try discard(entry.path, of: nil)
        }
    }

    /// Deletes a home permanently, for clusters with the deletion policy `Delete`.
    ///
    /// The home is renamed first. If a crash interrupts the deletion, the remaining files do not look like a home.
    /// `purge` removes them.
    ///
    /// - Throws: the same errors as `take`.
    public func destroy(_ directory: MemberDirectory) throws(NodeError) {
        _ = try withIdleHome(directory) { () throws(NodeError) in
            try discard(directory.path, of: directory)
        }
    }

    /// The homes in quarantine, the oldest first.
    ///
    /// Homes without a note are not listed.
    public func entries() throws(NodeError) -> [Entry] {
        var entries: [Entry] = []
        for name in try LocalFiles.names(in: path) ?? [] where !name.hasPrefix(".") {
            if let entry = try Self.readNote("\(path)/\(name)") { entries.append(entry) }
        }
        return entries.sorted { $0.at < $1.at }
    }

    /// Deletes homes that were moved here longer than `age` ago, and the remaining files of interrupted deletions.
    ///
    /// A home must be that old in calls over several hours; see `QuarantineExpiry`.
    ///
    /// - Returns: the deleted homes.
    public func purge(olderThan age: Duration) throws(NodeError) -> [Entry] {
        try purge(olderThan: age, now: .now, uptime: .now - memory.start)
    }

    func purge(olderThan age: Duration, now: Timestamp, uptime: Duration) throws(NodeError) -> [Entry] {
        let all: [Entry] = try entries()
        let homes: [String: Timestamp] = Dictionary(all.map { ($0.path, $0.at) }) { first, _ in first }
        let due: Set<String> = memory.expiry.withLock { $0.due(among: homes, olderThan: age, now: now, uptime: uptime) }
        let expired: [Entry] = all.filter { due.contains($0.path) }
        for entry in expired { try discard(entry.path, of: nil) }
        for name in try LocalFiles.names(in: path) ?? [] where name.hasPrefix(Self.discardPrefix) {
            try delete("\(path)/\(name)")
        }
        return expired
    }

    private static let discardPrefix = ".deleting-"
    static let noteName = "lodestone-quarantine"

    private func withIdleHome<Result>(
        _ directory: MemberDirectory, _ body: () throws(NodeError) -> Result
    ) throws(NodeError) -> Result? {
        guard LocalFiles.isDirectory(directory.path) else { return nil }
        let lock = try StartLock(directory)
        defer { withExtendedLifetime(lock) {} }
        if let process = ProcessTable.process(using: directory) {
            throw .inUse(directory: directory.path, pid: process.pid)
        }
        return try body()
    }

    private func move(_ directory: MemberDirectory, to target: String) throws(NodeError) {
        try LocalFiles.makeDirectory(path)
        do throws(NodeError) {
            try LocalFiles.rename(directory.path, to: target)
        } catch .system(_, _, EXDEV) {
            throw .otherFileSystem(directory: directory.path, quarantine: path)
        }
    }

    private func discard(_ old: String, of directory: MemberDirectory?) throws(NodeError) {
        let doomed = "\(path)/\(Self.discardPrefix)\(String(UInt64.random(in: 0 ... .max), radix: 36))"
        if let directory {
            try move(directory, to: doomed)
        } else {
            try LocalFiles.rename(old, to: doomed)
        }
        try delete(doomed)
    }

    private func delete(_ home: String) throws(NodeError) {
        try MemberStorage(home: MemberDirectory(home)).deleteParts()
        try LocalFiles.removeTree(home)
    }

    private func freePath(for entry: Entry) throws(NodeError) -> String {
        let owner = entry.owner.map { "\($0.cluster)-\($0.member)" } ?? "unknown"
        let plain = String(owner.map { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_" ? $0 : "." })
        // The format is `20260131T120000Z`, so the names are sorted by time.
        let time = entry.at.description.filter { $0 != "-" && $0 != ":" }
        let base = "\(path)/\(time)-\(plain)"
        let taken = Set(try LocalFiles.names(in: path) ?? [])
        for number in 1... {
            let candidate = number == 1 ? base : "\(base)-\(number)"
            guard let name = candidate.split(separator: "/").last, taken.contains(String(name)) else {
                return candidate
            }
        }
        return base
    }
}

/// What all copies of a quarantine remember between two purges.
private final class PurgeMemory: Sendable {
    let start: ContinuousClock.Instant = .now
    let expiry: Mutex<QuarantineExpiry> = Mutex(QuarantineExpiry())
}

extension Quarantine {
    private static func writeNote(_ entry: Entry, in home: String) throws(NodeError) {
        var text = KeyValueText()
        text["origin"] = entry.origin
        text["reason"] = entry.reason
        text["by"] = entry.actor
        text["at"] = "\(entry.at.secondsSinceEpoch)"
        text["at-text"] = entry.at.description
        text["copy"] = entry.copy?.rawValue
        text["record"] = entry.record
        text["member"] = entry.owner?.member
        text["cluster"] = entry.owner?.cluster
        text["cluster-uid"] = entry.owner?.clusterUID
        text["incarnation"] = entry.owner?.incarnation
        let comment = "The reason why this directory was moved here. Written by Lodestone."
        try LocalFiles.replace("\(home)/\(noteName)", with: text.bytes(comment: comment))
    }

    private static func readNote(_ home: String) throws(NodeError) -> Entry? {
        guard let bytes = try LocalFiles.read("\(home)/\(noteName)") else { return nil }
        let text = KeyValueText(bytes)
        guard let seconds = text["at"].flatMap({ Int64($0) }), let origin = text["origin"],
            seconds.magnitude < 9_000_000_000  // The range of a timestamp, until 2255. A damaged note can exceed it.
        else { return nil }
        var owner: MemberIdentity?
        if let member = text["member"], let cluster = text["cluster"], let uid = text["cluster-uid"],
            let incarnation = text["incarnation"]
        {
            owner = MemberIdentity(cluster: cluster, clusterUID: uid, incarnation: incarnation, member: member)
        }
        return Entry(
            path: home, owner: owner, origin: origin, reason: text["reason"] ?? "", actor: text["by"] ?? "",
            at: Timestamp(secondsSinceEpoch: seconds), copy: text["copy"].flatMap(Copy.init), record: text["record"])
    }
}
