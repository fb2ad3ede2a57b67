import Archive
import Etcd
import KeyRestore
import Model
import System
import Threads

/// The options that name a member's directory or a snapshot on this machine as the source of keys.
struct KeyFileOptions: Sendable {
    var path: String?
    var afterRevision: Int?
    var logDirectory: String?
    var reading: SnapshotOptions = SnapshotOptions()

    private static let own: [CommandOption<KeyFileOptions>] = [
        CommandOption(
            "from-file", \.path, placeholder: "PATH",
            "Directory of a stopped member, its data directory, or a snapshot file, to read instead of the backups"),
        CommandOption(
            "after-revision", \.afterRevision, placeholder: "REVISION",
            "With --from-file, select the keys whose last write there is after this revision"),
        CommandOption(
            "wal-dir", \.logDirectory, placeholder: "DIRECTORY",
            "With --from-file, the member's write-ahead log, if etcd kept it in another directory"),
    ]
    static let options: [CommandOption<KeyFileOptions>] = own + SnapshotOptions.options.map { $0.within(\.reading) }

    /// Why the options do not fit together; nil if they do.
    var complaint: String? {
        if let afterRevision, afterRevision < 0 { return "--after-revision: \(afterRevision) is not a revision" }
        if path == nil, afterRevision != nil { return "\"--after-revision\" needs \"--from-file\"" }
        return path == nil && logDirectory != nil ? "\"--wal-dir\" needs \"--from-file\"" : nil
    }

    /// Reads the keys that a request selects, with notes for the plan; nil without `--from-file`.
    func keys(for request: KeyRestoreRequest, in session: Session) async throws -> (keys: FileKeys, notes: [String])? {
        guard let path else { return nil }
        let member: String? = try memberDirectory(path, in: session)
        let file: SnapshotFile = try await reading.open(member.map { "\($0)/snap/db" } ?? path, in: session)
        if file.database.trailer != nil { _ = try await file.prove() }
        let log: [String] = try logFiles(of: member, in: session)
        let after: Int64? = afterRevision.map { Int64($0) }
        return try await BlockingTask.run {
            if logDirectory != nil { try Self.requireSameMember(log, file.database) }
            return try FileState(file.database, log: log, named: path).keys(for: request, after: after)
        }
    }

    /// The directory with `snap/db`; nil if the path is no directory of a member.
    private func memberDirectory(_ path: String, in session: Session) throws -> String? {
        guard path != "-", File.isDirectory(session.path(path)) else { return nil }
        let directory: String = path.hasSuffix("/") ? String(path.dropLast()) : path
        for candidate in [directory, "\(directory)/member"]
        where try Self.names(in: candidate, session).contains("snap") {
            return candidate
        }
        guard try Self.names(in: path, session).contains(where: { $0.hasPrefix("snapshot.db") }) else {
            throw CommandFailure(
                "--from-file: \(path) has no snap/db and no member/snap/db; name the directory of a member, such as "
                    + "member.before-TIME, or a snapshot file")
        }
        return nil
    }

    /// The files of the write-ahead log, in order.
    private func logFiles(of member: String?, in session: Session) throws -> [String] {
        guard let directory = logDirectory ?? member.map({ "\($0)/wal" }) else { return [] }
        let names: [String] = try Self.names(in: directory, session).filter { $0.hasSuffix(".wal") }
        guard logDirectory == nil || !names.isEmpty else {
            throw CommandFailure("--wal-dir: \(directory) has no file *.wal; name the directory of the member's log")
        }
        return names.sorted().map { session.path("\(directory)/\($0)") }
    }

    /// The names in a directory; none if it is missing.
    private static func names(in directory: String, _ session: Session) throws -> [String] {
        guard File.isDirectory(session.path(directory)) else { return [] }
        do throws(SystemError) {
            return try File.entries(of: session.path(directory))
        } catch {
            throw CommandFailure("\(directory) cannot be read; run the command as its owner or root (\(error.reason))")
        }
    }

    /// After a repair, the usual directory has the log of the new member, whose requests do not follow this database.
    private static func requireSameMember(_ log: [String], _ database: DatabaseFile) throws {
        let stored: StoredMembers = try database.storedMembers()
        let members: [MemberID] = (stored.members + stored.leftovers).map(\.id)
        guard let owner = log.compactMap(RaftIdentity.init(logFile:)).last?.member, !members.isEmpty,
            !members.contains(owner)
        else { return }
        throw CommandFailure(
            "--wal-dir: the log belongs to the member \(owner.text), which \(database.path) does not have; name the "
                + "log that was set aside with this database, such as WALDIR.before-TIME")
    }
}
