internal import Model
import System

/// Copies of a store for its backup: a database file with the records of one revision, and without their history.
///
/// A copy of a view of shared records is an ordinary store of one controller. All functions block their thread.
package enum StoreCopy {
    /// Copies the records of a store into a new file, without delaying its writes.
    ///
    /// - Returns: the revision of the copy, and the content of the key file that decrypts it.
    /// - Throws: `.keyMissing` or `.badKeys` if the key file does not fit the records; `.corrupt`; `.full`.
    package static func write(
        _ store: RecordStore, to path: String
    ) throws(StoreError) -> (revision: Int64, keys: [UInt8]) {
        let options: StoreOptions = store.options
        try StoreFile(path: path).create()
        let connection: SQLiteConnection
        let revision: Int64
        do throws(SQLiteError) {
            connection = try SQLiteConnection(path: path, mode: .write)
            try connection.execute("PRAGMA synchronous = OFF; PRAGMA journal_mode = OFF; PRAGMA temp_store = MEMORY")
            try connection.run("ATTACH ?1 AS origin", [.text(options.path)])
            try connection.execute(
                """
                BEGIN;
                INSERT INTO main.records SELECT * FROM origin.records;
                INSERT INTO main.owners SELECT * FROM origin.owners;
                INSERT INTO main.labels SELECT * FROM origin.labels;
                UPDATE main.meta SET value = (SELECT value FROM origin.meta WHERE name = 'revision');
                COMMIT;
                DETACH origin
                """)
            revision = try connection.meta("revision")
        } catch {
            throw StoreError(error, path: error.reason == .full ? path : options.path)
        }
        let file: RecordKeyFile = options.keys
        let pass: SealingPass = SealingPass(connection: connection, path: path, kinds: options.kinds, keyFile: file)
        if let missing = try pass.keysInUse().subtracting((try file.keys() ?? []).map(\.id)).min() {
            throw .keyMissing(path: options.place, keyID: missing, keyFile: file.path)
        }
        guard let keys = try? File.read(file.path) else { throw .badKeys(path: file.path, reason: "it cannot be read") }
        return (revision, keys)
    }

    /// Raises the revision of a copy, so that clients which have seen later states of the original list again.
    package static func raiseRevision(of path: String, by amount: Int64) throws(StoreError) {
        do throws(SQLiteError) {
            try SQLiteConnection(path: path, mode: .write).run(
                "UPDATE meta SET value = value + ?1 WHERE name IN ('revision', 'compacted')", [.integer(amount)])
        } catch {
            throw StoreError(error, path: path)
        }
    }
}
