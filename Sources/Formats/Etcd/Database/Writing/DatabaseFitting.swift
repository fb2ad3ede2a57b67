import Glibc
import Model
import System

/// Makes a verified database fit for new members: it raises the revision, and removes what would fill their quota.
///
/// etcd compares its quota with the size of the file, which includes compacted records and free pages. A change log has
/// no compactions, so a replayed file can be many times larger than the file of its source ever was.
///
/// - A raise compacts all history, so the file keeps only the live records.
/// - Without a raise, the history stays if it leaves room in the quota. Otherwise it is compacted at the last revision.
/// - The alarm NOSPACE of the former members ends.
///
/// The functions block their thread.
package struct DatabaseFitting: Sendable {
    package struct Outcome: Sendable {
        /// The figures of the result.
        package let summary: DatabaseSummary
        /// What the result lacks or guesses.
        package let warnings: [String]
    }

    private let bump: Int64
    private let quota: DatabaseQuota?
    private let tombstones: TombstoneRule

    /// Describes the new members; a `quota` of nil sets no limit.
    ///
    /// A `bump` is equal to `etcdutl snapshot restore --bump-revision --mark-compacted`: clients that saw revisions which
    /// the new cluster will use again get an error, and read everything again.
    package init(bump: Int64 = 0, quota: DatabaseQuota?, tombstones: TombstoneRule = .hashed) {
        self.bump = bump
        self.quota = quota
        self.tombstones = tombstones
    }

    /// The figures after the raise, if `SystemContent.compact(at:)` is all that the file needs; otherwise nil.
    ///
    /// - Throws: `DatabaseError`.
    package func marked(_ summary: DatabaseSummary, in file: DatabaseFile) throws(DatabaseError) -> DatabaseSummary? {
        bump > 0 && hasRoom(for: file.pagesSize) ? try summary.raised(by: bump, in: file) : nil
    }

    /// Appends the SHA-256 of a snapshot if `apply` will keep the file; another thread can read its figures meanwhile.
    ///
    /// - Throws: `DatabaseError`.
    package func appendChecksum(ifKept file: DatabaseFile) throws(DatabaseError) {
        guard bump == 0, hasRoom(for: file.pagesSize), file.trailer == nil else { return }
        _ = try PageOutput(appendingTo: file, at: file.path).appendChecksum()
    }

    /// Changes the file at a path, which no process uses and which has these figures; after an error it is unusable.
    ///
    /// With `isSnapshot`, the result ends with its SHA-256.
    ///
    /// - Throws: `DatabaseError`.
    package func apply(to path: String, _ summary: DatabaseSummary, isSnapshot: Bool) throws(DatabaseError) -> Outcome {
        let file: DatabaseFile = try DatabaseFile(path: path)
        if let figures = bump > 0 ? try marked(summary, in: file) : hasRoom(for: file.pagesSize) ? summary : nil {
            try Self.update(path, summary, compactedAt: bump > 0 ? figures.revision : nil)
            return Outcome(summary: try Self.finish(path, figures, isSnapshot), warnings: [])
        }
        let draft: String = path + ".fitted"
        defer { LinkGuard.unlink(draft) }
        let outcome: Outcome = try copy(file, summary, to: draft, isSnapshot: isSnapshot)
        do { try File.move(draft, to: path) } catch {
            throw .unreadable(path: path, doing: "replacing the file", errno: error.code)
        }
        return outcome
    }

    /// Writes the result to another path, and replaces a file that is there.
    ///
    /// - Throws: `DatabaseError`.
    package func copy(
        _ file: DatabaseFile, _ summary: DatabaseSummary, to path: String, isSnapshot: Bool
    ) throws(DatabaseError) -> Outcome {
        let isCrowded: Bool = !hasRoom(for: summary.bytesInUse) && summary.records > summary.liveRecords.count
        let compacted: Int64? = bump > 0 || isCrowded ? summary.revision + bump : nil
        LinkGuard.unlink(path)
        let copy: DatabaseReplay = try DatabaseReplay(of: file, at: summary.revision, to: path) { ordinal, record in
            // A watch may start at the compact revision, and must get its deletions (etcd#18089).
            compacted == nil || summary.liveRecords.contains(ordinal)
                || record.isTombstone && record.revision.main == compacted
        }
        var warnings: [String] = copy.warnings()
        _ = try copy.finish(isSnapshot: false)
        try Self.update(path, summary, compactedAt: compacted)
        let found: DatabaseSummary = try DatabaseFile(path: path).summary(tombstones: tombstones)
        guard found.revision == summary.revision + bump, found.liveKeys == summary.liveKeys else {
            throw DatabaseError(.damaged, path: path, "the file does not contain what was written to it")
        }
        if let quota, bump == 0, isCrowded {
            warnings.append(
                "the history before revision \(summary.revision) is compacted, because the database would need "
                    + "\(ByteCount(Int64(summary.bytesInUse)).rounded) with it, and the quota is \(quota.size)")
        }
        return Outcome(summary: try Self.finish(path, found, isSnapshot), warnings: warnings)
    }

    private func hasRoom(for bytes: Int) -> Bool { quota?.hasRoom(for: Int64(bytes)) ?? true }

    /// Writes the compact revision, and ends the alarms; a file that needs neither stays as it is.
    private static func update(_ path: String, _ summary: DatabaseSummary, compactedAt revision: Int64?)
        throws(DatabaseError)
    {
        guard revision != nil || summary.alarms.contains(where: { $0.kind == .noSpace }) else { return }
        var content: SystemContent = try SystemContent(of: try DatabaseFile(path: path))
        if let revision { content.compact(at: revision) }
        content.endSpaceAlarms()
        try content.write(into: path)
    }

    private static func finish(_ path: String, _ summary: DatabaseSummary, _ isSnapshot: Bool) throws(DatabaseError)
        -> DatabaseSummary
    {
        let file: DatabaseFile = try DatabaseFile(path: path)
        if isSnapshot, file.trailer == nil { _ = try PageOutput(appendingTo: file, at: path).appendChecksum() }
        var figures: DatabaseSummary = summary
        figures.byteCount = isSnapshot ? try DatabaseFile(path: path).byteCount : file.pagesSize
        figures.alarms.removeAll { $0.kind == .noSpace }
        return figures
    }
}

extension DatabaseFile {
    /// The size that etcd compares with its quota, in bytes; the file of a member can be longer.
    fileprivate var pagesSize: Int { Int(meta.pageCount) * pageSize }
}
