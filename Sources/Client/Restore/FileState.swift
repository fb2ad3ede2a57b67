import Etcd
import KeyRestore
import Model

/// The last state of a database together with its write-ahead log; all functions block the thread.
struct FileState {
    private let database: DatabaseFile
    private let name: String
    /// The last revision of the database alone.
    private let stored: Int64
    private var tail: [RevisionChange] = []
    /// Why the last writes may be missing.
    private var doubts: [String] = []

    /// Reads the log, whose files are given in order; messages use `name`.
    init(_ database: DatabaseFile, log: [String], named name: String) throws(DatabaseError) {
        (self.database, self.name, stored) = (database, name, try BucketList(of: database).latestRevision())
        if !log.isEmpty {
            let requests: LogTail = LogTail(files: log, after: try database.storedMembers().index)
            tail = try TailChanges(of: requests, after: database).changes
            guard requests.isDamaged else { return }
            doubts = ["The write-ahead log is damaged or incomplete, so the last writes may be missing."]
        } else if database.trailer == nil {
            doubts = [
                "No write-ahead log was found for \(name), so the last writes may be missing. Name its directory with "
                    + "--wal-dir."
            ]
        }
    }

    /// The keys that a request selects, with notes for the plan.
    ///
    /// - Throws: `DatabaseError`, or `CommandFailure` if no key or too many are selected.
    func keys(for request: KeyRestoreRequest, after: Int64?) throws -> (keys: FileKeys, notes: [String]) {
        var selection: FileSelection = FileSelection(request, after: after)
        try selection.read(database, followedBy: tail)
        if let excess = selection.excess { throw CommandFailure("\(name): \(excess)") }
        let selected: [KeyValue] = selection.keys
        let wanted: [[UInt8]] = RestorePlanner(request, selected: selected).parents
        var parents: FileSelection = FileSelection(keys: wanted)
        if !wanted.isEmpty { try parents.read(database, followedBy: tail) }
        var content: (keys: FileKeys, notes: [String]) = selection.content(parents: parents.keys)
        (content.keys.name, content.keys.revision) = (name, tail.last?.revision ?? stored)
        guard !selected.isEmpty || !content.keys.deleted.isEmpty else {
            var request: KeyRestoreRequest = request
            request.file = content.keys
            let message: String =
                "no key in \(name) matches (\(request.selection)); its last revision is \(content.keys.revision)"
            throw CommandFailure(([message] + doubts).joined(separator: ". "))
        }
        content.notes += doubts + (try notes(about: selected, after: after))
        return content
    }

    private func notes(about selected: [KeyValue], after: Int64?) throws(DatabaseError) -> [String] {
        var notes: [String] = []
        let logged: Int = selected.count { $0.modRevision > stored }
        if logged > 0 {
            notes.append(
                "Keys from the write-ahead log (\(logged)): the log also has writes that etcd never confirmed, or "
                    + "denied to a user without the right.")
        }
        let compacted: Int64 = try StoredHistory(of: database).start(tombstones: .hashed)
        if let after, compacted > after {
            notes.append("The file is compacted at revision \(compacted), so it does not show earlier deletions.")
        }
        return notes
    }
}
