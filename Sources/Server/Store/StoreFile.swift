import Glibc
internal import Model
import System

/// The store's database file: how it is created and opened.
///
/// A new file gets its tables under a temporary name and is renamed last. So a file with the final name is complete or
/// damaged, never half written, and an emptied file is not mistaken for a new one.
struct StoreFile {
    /// The mark of a lodestone database (SQLite's `application_id`): "Lode".
    static let applicationID: Int64 = 0x4C6F_6465

    /// The table `labels` has each label as in a selector: `tier=gold`.
    private static let tables = """
        CREATE TABLE meta (name TEXT PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID;
        INSERT INTO meta VALUES ('revision', 0), ('compacted', 0);
        CREATE TABLE records (
            id INTEGER PRIMARY KEY,
            kind TEXT NOT NULL,
            namespace TEXT NOT NULL,
            name TEXT NOT NULL,
            uid TEXT NOT NULL UNIQUE,
            revision INTEGER NOT NULL,
            document BLOB NOT NULL,
            UNIQUE (kind, namespace, name)
        );
        CREATE INDEX records_by_namespace ON records (namespace);
        CREATE TABLE owners (
            owner TEXT NOT NULL,
            record INTEGER NOT NULL,
            PRIMARY KEY (owner, record)
        ) WITHOUT ROWID;
        CREATE INDEX owners_by_record ON owners (record);
        CREATE TABLE labels (
            label TEXT NOT NULL,
            record INTEGER NOT NULL,
            PRIMARY KEY (label, record)
        ) WITHOUT ROWID;
        CREATE INDEX labels_by_record ON labels (record);
        CREATE TABLE changes (
            revision INTEGER PRIMARY KEY,
            type INTEGER NOT NULL,
            kind TEXT NOT NULL,
            namespace TEXT NOT NULL,
            name TEXT NOT NULL,
            previous INTEGER,
            time INTEGER NOT NULL,
            document BLOB NOT NULL
        );
        CREATE INDEX changes_by_previous ON changes (previous) WHERE previous IS NOT NULL;
        PRAGMA application_id = \(applicationID);
        PRAGMA user_version = \(RecordFormat.current);
        """

    let path: String

    /// Opens the file for the only writer, and creates it first if it does not exist.
    ///
    /// - Throws: ``StoreError`` `.corrupt` for a damaged or foreign file, `.unavailable` for a file of a newer version.
    func openForWriting(
        _ options: StoreOptions, at now: Timestamp
    ) throws(StoreError) -> (SQLiteConnection, RecordVault, SealingReport) {
        if access(path, F_OK) != 0 {
            guard errno == ENOENT else { throw unavailable(errno) }
            try create()
        }
        let (connection, version) = try translating { () throws(SQLiteError) in
            let connection = try SQLiteConnection(path: path, mode: .write)
            return (connection, try verify(connection))
        }
        let pass = SealingPass(connection: connection, path: path, kinds: options.kinds, keyFile: options.keys)
        // This comes before any change: a store whose keys are missing stays unchanged.
        let vault = try pass.vault(at: now)
        try translating { () throws(SQLiteError) in
            if version < RecordFormat.current { try convertRecords(connection) }
            try connection.execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA temp_store = MEMORY")
            // The log is truncated to 16 MiB after a burst. It is checkpointed after 1000 pages of 4096 bytes, about 4
            // MB.
            try connection.execute("PRAGMA journal_size_limit = 16777216; PRAGMA wal_autocheckpoint = 1000")
        }
        return (connection, vault, try pass.run(vault))
    }

    /// Opens the file for reading beside the writer.
    func openForReading() throws(StoreError) -> SQLiteConnection {
        try translating { () throws(SQLiteError) in
            let connection = try SQLiteConnection(path: path, mode: .read)
            try connection.execute("PRAGMA temp_store = MEMORY")
            return connection
        }
    }

    func create() throws(StoreError) {
        let draft = path + ".new"
        // Files of an interrupted earlier attempt never were the store.
        for leftover in [draft, draft + "-journal", draft + "-wal", draft + "-shm"] { unlink(leftover) }
        // SQLite gives its other files the mode of this one. The records include secrets.
        let descriptor = open(draft, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw unavailable(errno) }
        close(descriptor)
        try translating { () throws(SQLiteError) in
            let connection = try SQLiteConnection(path: draft, mode: .write)
            try connection.execute("PRAGMA synchronous = EXTRA; BEGIN; \(Self.tables); COMMIT")
        }
        do { try File.rename(draft, to: path) } catch { throw unavailable(error.code) }
    }

    /// Converts the records and their history to today's format, in one transaction; they keep their revisions.
    private func convertRecords(_ connection: SQLiteConnection) throws(SQLiteError) {
        try connection.execute("BEGIN IMMEDIATE")
        for table in ["records", "changes"] {
            try connection.query("SELECT rowid, document FROM \(table)", []) { (row) throws(SQLiteError) in
                guard let document = RecordFormat.converted(json: row.bytes(1)) else { return true }
                try connection.run(
                    "UPDATE \(table) SET document = ?2 WHERE rowid = ?1", [.integer(row.integer(0)), .bytes(document)])
                return true
            }
        }
        try connection.execute("PRAGMA user_version = \(RecordFormat.current); COMMIT")
    }

    /// Rejects a damaged or foreign file before anything is written to it, and returns the file's format.
    private func verify(_ connection: SQLiteConnection) throws(SQLiteError) -> Int64 {
        let application = try connection.first("PRAGMA application_id") { $0.integer(0) }
        guard application == Self.applicationID else {
            throw SQLiteError.damaged("lodestone did not create this file")
        }
        let version = try connection.first("PRAGMA user_version") { $0.integer(0) } ?? 0
        guard version <= RecordFormat.current else {
            throw SQLiteError.refused(
                "a newer lodestone wrote it (format \(version), this version supports up to \(RecordFormat.current)); "
                    + "use that newer version")
        }
        guard version >= RecordFormat.oldest else {
            throw SQLiteError.refused(
                "no release of lodestone wrote it (format \(version)); open it once with lodestone 1.3.0")
        }
        let verdict = try connection.first("PRAGMA quick_check(1)") { $0.text(0) } ?? "the check returned no result"
        guard verdict == "ok" else { throw SQLiteError.damaged(verdict) }
        let sound = try connection.first(
            "SELECT (SELECT value FROM meta WHERE name = 'revision') >= (SELECT ifnull(max(revision), 0) FROM records)"
        ) { $0.integer(0) }
        guard sound == 1 else { throw SQLiteError.damaged("a record is newer than the store's revision") }
        return version
    }

    private func translating<Result>(_ body: () throws(SQLiteError) -> Result) throws(StoreError) -> Result {
        do {
            return try body()
        } catch {
            throw StoreError(error, path: path)
        }
    }

    private func unavailable(_ code: Int32) -> StoreError {
        code == ENOSPC ? .full(path: path) : .unavailable(path: path, reason: String(cString: strerror(code)))
    }

    /// Creates the directory of a file, with its missing parent directories.
    static func makeDirectory(_ directory: String, for file: String) throws(StoreError) {
        do { try File.makeDirectory(directory) } catch {
            throw error.code == ENOSPC
                ? .full(path: file)
                : .unavailable(path: file, reason: "cannot create the directory \(error.path): \(error.reason)")
        }
    }
}
