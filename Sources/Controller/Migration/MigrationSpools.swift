public import Model
import Hosts
import Plans
import Replication
import Threads

/// The recorded changes of migrations, which this controller applies.
///
/// Only the leading controller records. A new leader gets the changes that it lacks from the former ones.
///
/// Until the new leader has them, `status.recordedElsewhere` shows their last revision, and a failover counts them as
/// lost. To fetch them (`POST /recorded-changes`), a user needs `get` and `reveal` on `etcdclusters/values` in all
/// namespaces. Changes that a failover cannot apply stay on the disk until the migration is deleted, and are then
/// quarantined.
public struct MigrationSpools: Sendable {
    /// Asks another controller for a ``piece(_:)``.
    public typealias Other = @Sendable (RecordedChangesQuery) async throws -> [UInt8]

    private let directory: String
    private let others: @Sendable () async -> [Other]

    /// Keeps the changes below a directory of the controller, beside the quarantine of its members.
    ///
    /// `others` lists the other controllers that run.
    public init(in directory: String, others: @escaping @Sendable () async -> [Other] = { [] }) {
        self.directory = directory
        self.others = others
    }

    /// A piece of the changes for the leading controller; empty if there are none.
    ///
    /// No job may be recording them.
    public func piece(_ query: RecordedChangesQuery) async throws -> [UInt8] {
        // Only names that the directory lists become part of a path.
        guard try migrations().contains(query.migration),
            try WorkDirectory("\(directory)/\(query.migration)").names().contains("\(query.seeding)")
        else { return [] }
        let path = "\(directory)/\(query.migration)/\(query.seeding)"
        return try await BlockingTask.run {
            try SpoolTransfer.piece(of: try RevisionSpool(directory: path), after: query.after)
        }
    }

    /// Adds the changes that other controllers have recorded after those of `spool`.
    private func complete(_ spool: RevisionSpool, migration uid: String, seeding: Int64) async throws {
        var query = RecordedChangesQuery()
        (query.migration, query.seeding) = (uid, seeding)
        for other in await others() {
            while true {
                try Task.checkCancellation()
                query.after = spool.last
                // The status shows the changes that are still missing, and the next job asks again.
                guard let piece = try? await other(query),
                    try await BlockingTask.run({ try SpoolTransfer.add(piece, to: spool) })
                else { break }
            }
        }
    }

    /// Whether the disk has room for a recording.
    var hasRoom: Bool { RevisionSpool.hasRoom(in: directory) }

    /// The uids of the migrations that have changes on this disk.
    func migrations() throws -> [String] { try WorkDirectory(directory).names() }

    /// The changes of a migration's current filling, with those that only other controllers had.
    func open(for migration: EtcdMigration, into destination: EtcdCluster?) async throws -> RevisionSpool {
        let (uid, status, held) = (migration.metadata.uid, migration.status, destination?.status.restore?.seeding)
        let spool = try RevisionSpool(directory: try await make(migration: uid, seeding: status.seeding, keeping: held))
        if status.lastRecorded > max(spool.last, status.applied ?? 0) {
            try await complete(spool, migration: uid, seeding: status.seeding)
        }
        return spool
    }

    /// The path for the changes of one filling; those of earlier fillings are removed.
    ///
    /// The changes of the filling `kept` stay, because the destination still has its data.
    func make(migration uid: String, seeding: Int64, keeping kept: Int64?) async throws -> String {
        for former in 0..<max(0, seeding) where former != kept {
            try await WorkDirectory("\(directory)/\(uid)/\(former)").remove()
        }
        try WorkDirectory("\(directory)/\(uid)").make()
        return "\(directory)/\(uid)/\(seeding)"
    }

    /// Removes all recorded changes of a migration.
    func remove(migration uid: String) async throws { try await WorkDirectory("\(directory)/\(uid)").remove() }

    /// Moves all recorded changes of a migration to the quarantine, which keeps them for some days.
    ///
    /// - Returns: Their new path; nil if there are none.
    func quarantine(migration uid: String, reason: String) async throws -> String? {
        let changes = try MemberDirectory("\(directory)/\(uid)")
        let root = try MemberDirectory(directory.split(separator: "/").dropLast().map { "/\($0)" }.joined())
        return try await BlockingTask.run {
            try Quarantine(root: root).take(changes, reason: reason, actor: "lodestone controller")?.path
        }
    }
}
