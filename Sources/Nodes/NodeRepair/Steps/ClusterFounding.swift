import Archive
import Diagnosis
import Etcd
import Model
import NodeReading
import System
import Threads

/// Builds the data with which the member of this node is a new cluster, beside its present data.
///
/// The cluster gets a new ID, so a former member that returns cannot join it or change it.
struct ClusterFounding {
    struct Result {
        let cluster: ClusterID
        /// The revision of the data, and the one at which the cluster starts.
        let revisions: (source: Int64, raised: Int64)
        let keys: Int
        let origin: String
        /// What the data lacks or guesses.
        let warnings: [String]
    }

    let facts: NodeFacts
    let wishes: NodeWishes
    let trial: EtcdTrial
    let storage: (any RepairStorage)?
    let revisionBump: Int?
    /// The settings with which the member starts.
    let node: NodeDescription

    private var draft: String { trial.data.directory.draft }
    private var database: String { "\(draft)/snap/db" }

    func build(fromDisk: Bool) async throws -> Result {
        let (summary, origin): (DatabaseSummary, String) =
            fromDisk ? (try await readDisk(), "this disk") : try await readStorage()
        let source: ClusterID? =
            fromDisk ? facts.disk.identity?.cluster ?? facts.stored?.cluster : facts.stored?.cluster
        try await addRights(of: source)
        let noted: Int64? = storage?.notes.map(\.revision).max()
        let seen: [Int64?] = facts.sightings.map(\.revision) + [facts.disk.reach, storage?.plan.highestRevision, noted]
        let bump: Int64 = MemberChoice.bump(
            from: summary.revision, highest: seen.compactMap(\.self).max() ?? 0, wish: revisionBump)
        let quota: DatabaseQuota? = DatabaseQuota(flags: node.flags)
        let outcome: MemberRestore.Outcome = try await MemberRestore(
            summary: summary, source: source ?? 0, members: [facts.own], name: facts.own.name, quota: quota
        ).write(into: draft, bump: bump)
        if let obstacle = quota?.obstacle(at: outcome.size) {
            throw NodeFailure(
                "\(obstacle); set --quota-backend-bytes=\(shell: DatabaseQuota.suggested(for: outcome.size).bytes) in the settings of etcd"
            )
        }
        return Result(
            cluster: outcome.cluster.id, revisions: (summary.revision, summary.revision + bump), keys: outcome.keys,
            origin: origin,
            warnings: outcome.warnings)
    }

    /// Gives the draft the stored users and roles if they are newer; they can change while the revision stays.
    private func addRights(of source: ClusterID?) async throws {
        guard let storage, source?.text == storage.plan.backup.cluster.id, storage.plan.backup.replaced == nil else {
            return
        }
        let own: AuthState = try await BlockingTask.run { [database] in try AuthState(of: DatabaseFile(path: database))
        }
        guard let noted = storage.plan.rights?.today?.state.version, noted > own.version else { return }
        let stored: String = try await storage.fetch().path
        try await BlockingTask.run { [database] in
            var content: SystemContent = try SystemContent(of: try DatabaseFile(path: database))
            content.replaceRights(with: try AuthState(of: try DatabaseFile(path: stored)))
            try content.write(into: database)
        }
    }

    private func readDisk() async throws -> DatabaseSummary {
        try await BlockingTask.run { [disk = trial.data.disk, database] in
            try HeldData.copy(disk.database, to: database)
        }
        return try await addLog()
    }

    private func readStorage() async throws -> (DatabaseSummary, String) {
        guard let storage else { throw NodeFailure("no data is left; name the backups with --from") }
        if facts.lines.mayContinueBackupWithLog(wishes) {
            try await storage.fetchBackup(to: database)
            let summary: DatabaseSummary = try await addLog()
            if summary.revision >= storage.plan.revision {
                return (summary, "the backup and this disk's write-ahead log")
            }
        }
        let state: (path: String, summary: DatabaseSummary) = try await storage.fetch()
        try await BlockingTask.run { [database] in try HeldData.copy(state.path, to: database) }
        return (state.summary, "the storage")
    }

    /// Adds to the database in the draft all that the write-ahead log has after it.
    private func addLog() async throws -> DatabaseSummary {
        let tail: LogTail = try await BlockingTask.run { [disk = trial.data.disk, database] in
            LogTail(files: disk.logFiles, after: try DatabaseFile(path: database).storedMembers().index)
        }
        if tail.changes > 0 { try await trial.apply(tail) }
        return try await BlockingTask.run { [database] in try DatabaseFile(path: database).summary() }
    }
}
