internal import Model

/// Encrypts the confidential rows from before a key rotation with the first key, when a store is opened.
///
/// Rows are encrypted in transactions of at most 256. Then the whole file is rewritten and the log emptied, because
/// freed pages keep their content; memory and time grow with the database. After a kill, the next start continues. If
/// the disk is full or another process reads the file, the controller serves, warns, and cleans up at its next start.
struct SealingPass {
    /// The entry of the table `meta` that is 1 while free pages may contain rows with older keys.
    private static let unswept: String = "sealing"
    /// The limits of one transaction: rows, and bytes.
    private static let (rowLimit, byteLimit) = (256, 8 << 20)

    let connection: SQLiteConnection
    let path: String
    let kinds: [Kind]
    let keyFile: RecordKeyFile

    private var confidential: [Kind] { kinds.filter(\.isConfidential) }

    /// Reads the keys, without any change to the store.
    ///
    /// - Throws: `.keyMissing` when a row needs a key that is not in the key file; `.badKeys`.
    func vault(at now: Timestamp) throws(StoreError) -> RecordVault {
        let needed = try keysInUse()
        guard !confidential.isEmpty || !needed.isEmpty else {
            return RecordVault(kinds: kinds, keys: [], keyFile: keyFile.path)
        }
        // A new key could not decrypt the existing rows, and would hide that the right key is missing.
        let keys = needed.isEmpty ? try keyFile.keysOrFresh(at: now) : try keyFile.keys() ?? []
        for id in needed.sorted() where !keys.contains(where: { $0.id == id }) {
            throw .keyMissing(path: path, keyID: id, keyFile: keyFile.path)
        }
        return RecordVault(kinds: kinds, keys: keys, keyFile: keyFile.path)
    }

    /// Returns the names of all keys that rows were encrypted with.
    func keysInUse() throws(StoreError) -> Set<String> {
        var found: Set<String> = []
        var damage: StoreError?
        try translating { () throws(SQLiteError) in
            for table in ["records", "changes"] {
                try connection.query(
                    "SELECT kind, namespace, name, max(document) FROM \(table) WHERE substr(document, 1, 1) = x'00' "
                        + "GROUP BY substr(document, 1, ?1)", [.integer(Int64(SealedDocument.prefixCount))]
                ) { columns in
                    guard let id = SealedDocument(columns.bytes(3))?.keyID else {
                        damage = .corrupt(
                            path: path,
                            reason: "\(columns.text(0)) \(columns.text(1))/\(columns.text(2)) is not a valid encrypted "
                                + "record")
                        return false
                    }
                    found.insert(id)
                    return true
                }
            }
        }
        if let damage { throw damage }
        return found
    }

    /// Encrypts rows that use older keys, and removes their former data from the file.
    ///
    /// - Returns: the amount of work done. If the disk has no space to rewrite the file, this is no error: the next
    ///   opening
    ///   does it.
    /// - Throws: `.corrupt` for a row that cannot be decrypted; `.full`.
    func run(_ vault: RecordVault) throws(StoreError) -> SealingReport {
        guard let key = vault.sealingKey, !confidential.isEmpty else { return SealingReport() }
        var report = SealingReport()
        try translating { () throws(SQLiteError) in try connection.execute("PRAGMA secure_delete = ON") }
        for (table, rowID) in [("records", "id"), ("changes", "revision")] {
            for kind in confidential {
                var position: Int64? = -1
                while let start = position {
                    let batch = try stale(kind, table, rowID, after: start, key)
                    position = batch.next
                    guard !batch.rows.isEmpty else { continue }
                    try seal(batch.rows, table, rowID, vault)
                    report.rows += batch.rows.count
                }
            }
        }
        guard try translating({ () throws(SQLiteError) in try connection.meta(Self.unswept) }) != 0 else {
            return report
        }
        report.isSwept = try sweep()
        return report
    }

    /// Rewrites the file without its free pages, and empties the log; returns false if this must wait.
    private func sweep() throws(StoreError) -> Bool {
        do {
            return try translating { () throws(SQLiteError) in
                try connection.execute("PRAGMA wal_checkpoint(TRUNCATE); VACUUM")
                // The log cannot be emptied while another process reads the file.
                let isBusy = try connection.first("PRAGMA wal_checkpoint(TRUNCATE)") { $0.integer(0) } != 0
                if !isBusy { try connection.setMeta(Self.unswept, 0) }
                return !isBusy
            }
        } catch {
            guard case .full = error else { throw error }
            return false
        }
    }

    // MARK: Rows

    private struct StaleRow {
        let rowID: Int64
        let id: RecordID
        let revision: Int64
        let bytes: [UInt8]
    }

    /// Returns the next rows of a kind that are not encrypted with the first key, and the position to continue from.
    private func stale(
        _ kind: Kind, _ table: String, _ rowID: String, after position: Int64, _ key: RecordKey
    ) throws(StoreError) -> (rows: [StaleRow], next: Int64?) {
        var rows: [StaleRow] = []
        var size = 0
        var next: Int64?
        try translating { () throws(SQLiteError) in
            try connection.query(
                "SELECT \(rowID), namespace, name, revision, document FROM \(table) WHERE kind = ?1 AND \(rowID) > ?2 "
                    + "AND substr(document, 1, ?3) <> ?4 ORDER BY \(rowID)",
                [
                    .text(kind.tableName), .integer(position), .integer(Int64(SealedDocument.prefixCount)),
                    .bytes(SealedDocument.prefix(of: key)),
                ]
            ) { columns in
                let row = StaleRow(
                    rowID: columns.integer(0),
                    id: RecordID(kind, namespace: columns.text(1), name: columns.text(2)),
                    revision: columns.integer(3), bytes: columns.bytes(4))
                rows.append(row)
                size += row.bytes.count
                guard rows.count < Self.rowLimit, size < Self.byteLimit else {
                    next = row.rowID
                    return false
                }
                return true
            }
        }
        return (rows, next)
    }

    private func seal(
        _ rows: [StaleRow], _ table: String, _ rowID: String, _ vault: RecordVault
    ) throws(StoreError) {
        var sealed: [(Int64, [UInt8])] = []
        for row in rows {
            let document = try vault.opened(row.bytes, of: row.id, at: row.revision, path: path)
            sealed.append((row.rowID, vault.stored(document, of: row.id, at: row.revision)))
        }
        try translating { () throws(SQLiteError) in
            try connection.run("BEGIN IMMEDIATE")
            try connection.setMeta(Self.unswept, 1)
            for (number, bytes) in sealed {
                try connection.run(
                    "UPDATE \(table) SET document = ?2 WHERE \(rowID) = ?1", [.integer(number), .bytes(bytes)])
            }
            try connection.run("COMMIT")
        }
    }

    private func translating<Result>(_ body: () throws(SQLiteError) -> Result) throws(StoreError) -> Result {
        do {
            return try body()
        } catch {
            throw StoreError(error, path: path)
        }
    }
}
