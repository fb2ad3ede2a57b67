import Archive
package import Diagnosis
import Etcd
import Model
import NodeReading
import System
import Threads

/// Makes the member of this node a new cluster, with the newer of its disk and the storage.
///
/// The cluster gets a new ID, so a former member that returns cannot join it or change it.
package struct ClusterFounding {
    package let facts: NodeFacts
    let fromDisk: Bool
    package let preparation: NodePreparation
    package let starter: MemberStarter
    package let storage: (any FoundingStorage)?
    package let revisionBump: Int?

    package init(
        facts: NodeFacts, fromDisk: Bool, preparation: NodePreparation, starter: MemberStarter,
        storage: (any FoundingStorage)?, revisionBump: Int?
    ) {
        self.facts = facts
        self.fromDisk = fromDisk
        self.preparation = preparation
        self.starter = starter
        self.storage = storage
        self.revisionBump = revisionBump
    }

    /// Returns the paths of the former data.
    package func run() async throws -> [String] {
        try await starter.stop()
        try preparation.write(at: starter.time)
        try starter.configure(for: [facts.own])
        let data: HeldData = try HeldData(of: starter)
        let database: String = "\(data.directory.draft)/snap/db"
        var summary: DatabaseSummary? = try await readDisk(data, into: database)
        var (source, origin): (ClusterID?, String) = (
            facts.disk.identity?.cluster ?? facts.stored?.cluster, "this disk"
        )
        if let storage, let stored = facts.stored,
            summary == nil || source == stored.cluster && summary?.revision ?? 0 < stored.revision
        {
            let state: (path: String, summary: DatabaseSummary) = try await storage.fetch()
            try await BlockingTask.run { try HeldData.copy(state.path, to: database) }
            (summary, source, origin) = (state.summary, stored.cluster, "the storage")
        }
        guard let summary else { throw NodeFailure("no data is left; name the backups with --from") }
        let noted: Int64? = storage?.notes.map(\.revision).max()
        let seen: [Int64?] = facts.sightings.map(\.revision) + [facts.disk.reach, storage?.plan.highestRevision, noted]
        let bump: Int64 = MemberChoice.bump(
            from: summary.revision, highest: seen.compactMap(\.self).max() ?? 0, wish: revisionBump)
        let outcome: MemberRestore.Outcome = try await MemberRestore(
            summary: summary, source: source ?? 0, members: [facts.own], name: facts.own.name
        )
        .write(into: data.directory.draft, bump: bump)
        try await storage?.claim(outcome.cluster.id, for: facts.own, at: summary.revision + bump)
        let kept: [String] = try await BlockingTask.run {
            try data.install(isCopy: false)
            return try data.release()
        }
        try starter.note(
            "starting cluster \(outcome.cluster.id) with revision \(summary.revision) of \(origin), raised to \(summary.revision + bump)"
        )
        try await starter.start()
        return kept
    }

    /// Writes the database with all that the write-ahead log adds; nil if the disk has nothing to use.
    private func readDisk(_ data: HeldData, into database: String) async throws -> DatabaseSummary? {
        let disk: MemberDisk = data.disk
        if fromDisk {
            try await BlockingTask.run { try HeldData.copy(disk.database, to: database) }
        } else {
            // The log outlives a damaged database, and may continue the backup further than the change log does.
            guard let storage, !facts.replaces, !facts.disk.isWhole, disk.identity?.cluster == facts.stored?.cluster
            else { return nil }
            try await storage.fetchBackup(to: database)
        }
        let tail: LogTail = try await BlockingTask.run {
            LogTail(files: disk.logFiles, after: try DatabaseFile(path: database).storedMembers().index)
        }
        if tail.changes > 0 {
            try starter.note("etcd applies the end of the write-ahead log to a copy, and serves no client meanwhile")
            try await BlockingTask.run {
                try TailReplay.prepare(data.directory.draft, with: tail)
                try data.install(isCopy: true)
            }
            try await starter.start()
            try await starter.wait(for: "etcd has applied its log") { TailReplay.isFinished(in: data.member) }
            try await starter.stop()
            try Files<FileError>.move("\(data.member)/snap/db", to: database)
        }
        return try await BlockingTask.run { try DatabaseFile(path: database).summary() }
    }
}
