import Archive
import Etcd
import Inspectors
import Model
import Synchronization
import Threads

/// Reads the snapshots of one `lodestone check`, so that the comparison and the check `keyspace` share one.
final class CheckSnapshots: Sendable {
    /// The member that the check `keyspace` reads; nil if it reads none.
    let profiled: CheckupMember?
    private let scratch: String
    private let report: Mutex<KeyspaceReport?> = Mutex(nil)

    init(scratch: String, profiling member: CheckupMember?) {
        self.scratch = scratch
        profiled = member
    }

    /// The hashes of a member at a revision.
    func hashes(of member: EtcdClient, named name: String, at revision: Int64) async throws -> SnapshotHashes {
        guard name == profiled?.name, report.withLock({ $0 == nil }),
            let snapshot = try await wholeSnapshot(of: member, named: name)
        else { return try await MemberSnapshot.hashes(of: member, named: name, at: revision, scratch: scratch) }
        async let profile: KeyspaceReport? = try? Self.profile(snapshot, from: name)
        let hashes: SnapshotHashes = try await BlockingTask.run {
            try SnapshotHashes(of: DatabaseOutline(snapshot.database), at: revision)
        }
        let found: KeyspaceReport? = await profile
        report.withLock { $0 = found }
        return hashes
    }

    /// What fills the database of the profiled member; it sends a snapshot only if the comparison has read none.
    func keyspace(of member: EtcdClient, named name: String) async throws -> KeyspaceReport {
        if let known = report.withLock({ $0 }) { return known }
        return try await Self.profile(MemberSnapshot.read(member, named: name, scratch: scratch), from: name)
    }

    /// Nil if the directory has no space for it; the comparison alone needs far less.
    private func wholeSnapshot(of member: EtcdClient, named name: String) async throws -> MemberSnapshot? {
        do {
            return try await MemberSnapshot.read(member, named: name, scratch: scratch)
        } catch let error as ArchiveError where error.code == .storageFull {
            return nil
        }
    }

    private static func profile(_ snapshot: MemberSnapshot, from name: String) async throws -> KeyspaceReport {
        try await KeyspaceReport.read(snapshot, from: name, coldAge: KeyspaceCheck.ages(nil).cold)
    }
}
