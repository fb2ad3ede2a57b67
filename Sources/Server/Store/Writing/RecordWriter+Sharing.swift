internal import Model
import System

/// The writer of a view: it applies what other controllers commit to the shared log.
extension RecordWriter {
    /// Checks that this controller may join the shared log, before anything is changed; starts an empty log.
    ///
    /// - Returns: the log's identity; nil if there is no log, or if it does not answer and there is a view of it.
    /// - Throws: `.keyMissing` without the key of the log's confidential records; `.unavailable`.
    func joinLog() async throws(StoreError) -> LogIdentity? {
        guard let log = options.log else {
            guard !File.hasContent(options.viewPath) || File.hasContent(options.ownPath) else {
                throw .unavailable(
                    path: options.ownPath,
                    reason: "its records are in etcd. Start the controller with the same --store options as before, or "
                        + "move the records back with 'lodestone store move --to sqlite'")
            }
            return nil
        }
        guard !File.hasContent(options.ownPath) else {
            throw .unavailable(
                path: options.ownPath,
                reason: "it has records that are not in etcd. Move them with 'lodestone store move --to etcd', or "
                    + "start this controller with an empty --data-dir")
        }
        var identity: LogIdentity?
        do throws(CommitLogError) {
            identity = try await log.identity()
        } catch {
            if case .unreachable = error, File.hasContent(options.viewPath) { return nil }
            throw .unavailable(path: options.place, reason: "\(error)")
        }
        if identity == nil {
            guard !File.hasContent(options.viewPath) else {
                throw .unavailable(
                    path: log.name,
                    reason: "it has no records, but \(options.viewPath) is a view of some. Restore that etcd from a "
                        + "backup, or check --store-endpoints and --store-prefix")
            }
            let isConfidential = options.kinds.contains(where: \.isConfidential)
            let key = isConfidential ? try options.keys.keysOrFresh(at: now()).first : nil
            let new = LogIdentity(number: .random(in: 1 ... .max), keyID: key?.id ?? "")
            identity = try await reaching { () async throws(CommitLogError) in try await log.start(new) }
        }
        if let id = identity?.keyID, !id.isEmpty, try options.keys.keys()?.contains(where: { $0.id == id }) != true {
            throw .keyMissing(path: log.name, keyID: id, keyFile: options.keys.path)
        }
        return identity
    }

    /// Prepares the file as a view of the log, and reads all records if it cannot continue from its position.
    ///
    /// Without an answer of the log (`identity` is nil), a complete view serves reads.
    func openView(of identity: LogIdentity?, _ connection: SQLiteConnection) async throws(StoreError) {
        guard let log = options.log else { return }
        let kinds = options.kindsNumber
        let (known, knownKinds) = try translating { () throws(SQLiteError) in
            // The log keeps the records; after a power cut the view continues from its last state on disk.
            try connection.execute("PRAGMA synchronous = NORMAL")
            position = try connection.meta("position")
            return (try connection.meta("log"), try connection.meta("kinds"))
        }
        let isComplete = position != 0 && known != 0 && knownKinds == kinds
        guard let identity else {
            isOffline = true
            guard !isComplete else { return }
            throw .unavailable(path: options.place, reason: "it does not answer, and \(options.path) is not complete")
        }
        guard known == 0 || known == identity.number else {
            throw .unavailable(
                path: options.path,
                reason: "it is a view of other records than those in \(options.place). Check --store-endpoints and "
                    + "--store-prefix, or start this controller with an empty --data-dir")
        }
        try await reaching { () async throws(CommitLogError) in try await log.convert() }
        // A version with other kinds has left out records that this one knows.
        if !isComplete { try await reload() }
        try translating { () throws(SQLiteError) in
            try connection.setMeta("log", identity.number)
            try connection.setMeta("kinds", kinds)
        }
    }

    /// Waits until the view has all commits of the log, as long as it makes progress.
    func catchUp() async throws(StoreError) {
        guard let log = options.log else { return }
        guard !isOffline else { throw .unavailable(path: options.place, reason: "it did not answer at the start") }
        let head = try await reaching { () async throws(CommitLogError) in try await log.head() }
        progress.advance(to: revision)
        var former: Int64
        repeat {
            former = revision
            if await progress.reach(head) { return }
        } while revision > former
        try await reach(head)
    }

    /// Applies a commit of another controller; one that the view has is ignored.
    ///
    /// - Throws: `.expired` if the commit does not follow the view's revision, because etcd was restored from a backup.
    func apply(_ commit: LoggedCommit) async throws(StoreError) {
        try await exclusively { (connection) throws(StoreError) in
            guard commit.revision > revision else {
                position = max(position, commit.position)
                return
            }
            guard commit.base == revision else { throw .expired(revision: commit.base, oldest: revision) }
            let transaction = try beginReplay(connection)
            let former = position
            do throws(StoreError) {
                for change in commit.changes { try transaction.replay(change) }
                position = commit.position
                try finish(connection, at: commit.revision, after: transaction.changes) {
                    cache.apply(transaction.changes)
                    hub.publish(transaction.changes, upTo: commit.revision)
                }
            } catch {
                position = former
                rollBack(connection)
                throw error
            }
        }
    }

    /// Reads all records of the log; watches that miss changes must list again.
    func reload() async throws(StoreError) {
        guard let log = options.log else { return }
        try await exclusively { (connection) async throws(StoreError) in
            let transaction = try beginReplay(connection)
            transaction.keepsHistory = false
            let former = (position, compacted)
            do throws(StoreError) {
                var page: LogPage?
                var left = try transaction.identities()
                repeat {
                    let former = page
                    let next = try await reaching { () async throws(CommitLogError) in try await log.page(after: former)
                    }
                    for record in next.records {
                        try transaction.replay(record)
                        left.remove([record.kind, record.namespace, record.name])
                    }
                    page = next
                } while page?.next != nil
                guard let page else { return }
                for id in left { try transaction.remove(id) }
                try translating { () throws(SQLiteError) in
                    try connection.run("DELETE FROM changes")
                    try connection.setMeta("compacted", page.revision)
                }
                (position, compacted) = (page.position, page.revision)
                try finish(connection, at: page.revision) {
                    cache.reset()
                    hub.reset(to: page.revision)
                }
            } catch {
                (position, compacted) = former
                rollBack(connection)
                throw error
            }
        }
    }

    private func beginReplay(_ connection: SQLiteConnection) throws(StoreError) -> RecordTransaction {
        try translating { () throws(SQLiteError) in try connection.run("BEGIN IMMEDIATE") }
        return RecordTransaction(
            connection: connection, path: options.path, kinds: kinds, vault: vault, cache: cache, revision: revision,
            now: now())
    }

    /// Waits until the view has a revision.
    func reach(_ revision: Int64) async throws(StoreError) {
        guard await progress.reach(revision) else {
            throw .unavailable(
                path: options.path,
                reason: "it does not have revision \(revision) of \(options.place) yet"
                    + (progress.standing.trouble.map { ": \($0)" } ?? "; retry in a few seconds"))
        }
    }

    /// Converts an error of the log outside of a commit.
    private func reaching<Result>(
        _ body: () async throws(CommitLogError) -> Result
    ) async throws(StoreError) -> Result {
        do {
            return try await body()
        } catch {
            throw .unavailable(path: options.place, reason: "\(error)")
        }
    }

    /// Converts an error of the log to what the waiting writes must do.
    func setback(_ error: CommitLogError) -> Setback {
        switch error {
        case .overtaken(let head) where head < revision:
            .failed(
                .unavailable(
                    path: options.place,
                    reason: "nothing was changed: it was restored from a backup, and its records are read again"))
        case .overtaken(let revision): .overtaken(revision)
        case .termEnded: .termEnded
        case .tooLarge(let reason): .tooLarge(reason)
        case .compacted, .unconverted, .unusable, .unreachable:
            .failed(.unavailable(path: options.place, reason: "nothing was changed: \(error)"))
        case .unknown:
            .failed(
                .unavailable(
                    path: options.place,
                    reason: "the change may be stored or not, check before you repeat it: \(error)"))
        }
    }
}
