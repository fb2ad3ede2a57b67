import System

/// Proves that the file of a store takes a commit, without changing its content.
public enum TrialWrite {
    /// Makes the commit.
    ///
    /// - Throws: the error that a write of a record would have.
    public static func make(in store: RecordStore) async throws(StoreError) {
        try await store.writer.tryWrite()
    }
}

extension RecordWriter {
    fileprivate func tryWrite() async throws(StoreError) {
        // SQLite still writes to a file that was deleted, and the next start would have nothing.
        guard File.size(options.path) != nil else {
            throw .unavailable(path: options.path, reason: "the file was deleted or moved")
        }
        try await exclusively { (connection) throws(StoreError) in
            defer { rollBack(connection) }
            try translating { () throws(SQLiteError) in
                try connection.run("BEGIN IMMEDIATE")
                try connection.setMeta("trial", 1)
                try connection.run("DELETE FROM meta WHERE name = 'trial'")
                try connection.run("COMMIT")
            }
        }
    }
}
