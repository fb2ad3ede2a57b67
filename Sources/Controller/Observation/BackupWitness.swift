import Inspectors
import Archive
import Etcd
import Model
import Observers
import Services
import Synchronization

/// Compares the snapshot of each backup with that of the backup before, which another member has sent.
///
/// The members then need no further read to prove that they agree. Databases that may be hashed are left out.
final class BackupWitness: Sendable {
    private struct Last {
        /// The history and the etcd cluster that the snapshot belongs to.
        let history: String
        let member: String
        let memberID: MemberID
        let prints: RecordPrints
    }

    private struct Entry {
        var last: Last?
        var evidence: BackupEvidence = BackupEvidence()
    }

    let landmarks: LandmarkBoard
    private let scratch: String
    private let entries: Mutex<[String: Entry]> = Mutex([:])

    init(scratch: String) { (self.scratch, landmarks) = (scratch, LandmarkBoard(scratch: scratch)) }

    /// Reads the snapshot of a backup; blocks its thread.
    ///
    /// - Returns: How it differs from the one before; nil if it does not, or if they were not compared.
    func read(
        _ outline: DatabaseOutline, _ summary: DatabaseSummary, from origin: BackupPipeline.Origin,
        of cluster: EtcdCluster,
        at time: Timestamp
    ) -> String? {
        // A backup does not fail for these readings: without them, snapshots are read when they are needed.
        try? landmarks.note(outline, summary, of: cluster)
        let rule: HoldRule = HoldRule(limit: cluster.spec.holdLimit ?? HoldRule.standardLimit)
        guard cluster.status.members.count > 1, cluster.spec.inspections.consistency.enabled,
            !rule.allows(.hash(bytesInUse: Int64(summary.bytesInUse)))
        else { return nil }
        let (name, history) = (cluster.displayName, "\(cluster.backupIncarnation) \(origin.clusterID.text)")
        let last: Last? = entries.withLock { $0[name]?.last }.flatMap {
            last in
            last.history == history && !cluster.status.doubtedMembers.contains { $0.id == last.memberID.text }
                ? last : nil
        }
        let prints: RecordPrints? = try? RecordPrints(of: outline, summary, after: last?.prints, scratch: scratch)
        let difference: String? = prints?.firstDifference.map {
            "the backups from \(last?.member ?? "") and \(origin.memberName) differ in the write of revision \($0)"
        }
        entries.withLock { entries in
            var entry: Entry = entries[name] ?? Entry()
            if last == nil || prints == nil || difference != nil { entry.evidence.agreeing = [:] }
            entry.evidence.difference = difference ?? entry.evidence.difference
            // Either of two snapshots that differ may be wrong, so neither judges the next one.
            entry.last =
                difference == nil
                ? prints.map {
                    Last(history: history, member: origin.memberName, memberID: origin.memberID, prints: $0)
                } : nil
            if entry.last != nil {
                entry.evidence.agreeing[origin.memberID] = .init(revision: summary.revision, time: time)
            }
            entries[name] = entry
        }
        return difference
    }

    /// What the backups show; a difference is reported once.
    func takeEvidence(of cluster: String) -> BackupEvidence {
        entries.withLock { entries in
            defer { entries[cluster]?.evidence.difference = nil }
            return entries[cluster]?.evidence ?? BackupEvidence()
        }
    }

    /// Discards what is known about a cluster that is deleted, or whose members are known to differ.
    func forget(_ cluster: String) { entries.withLock { $0[cluster] = nil } }
}
