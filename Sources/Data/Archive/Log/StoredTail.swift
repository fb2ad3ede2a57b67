package import Etcd
import Model
import Synchronization
import Threads

/// The last changes that a storage has of a cluster; members that have them continue the stored history.
///
/// A cluster whose data was replaced by an older state keeps its ID, and its new revisions soon follow the stored ones.
package struct StoredTail: Sendable {
    /// What the members show, unless they have another history.
    enum Answer: Sendable {
        case confirmed
        case compacted
        case unanswered
    }

    /// Larger values are neither kept nor compared.
    private static let largestValue: Int = 64 << 10
    /// How many of the last revisions of a backup are searched for a write.
    private static let searchedRevisions: Int64 = 1000

    private var write: KeyValue?
    /// The key and the revision of a deletion after that write.
    private var deletion: KeyValue?

    var isEmpty: Bool { write == nil && deletion == nil }
    /// A deletion alone proves little, because another history may never have had the key.
    var hasWrite: Bool { write != nil }

    init() {}

    /// Reads the last changes of a backup, which needs its whole file in a scratch directory.
    ///
    /// - Throws: `ArchiveError`, `DatabaseError`.
    init(of backup: BackupManifest, in archive: BackupArchive) async throws {
        self = try await archive.withFile(of: backup) { file in
            var tail: StoredTail = StoredTail()
            try file.forEachRecord { (record) throws(DatabaseError) in
                guard record.revision.main > backup.content.revision - Self.searchedRevisions,
                    !record.content.key.isEmpty
                else { return }
                var pair: KeyValue = KeyValue(record.content)
                pair.modRevision = record.revision.main
                tail.add(pair, isDeletion: record.isTombstone)
            }
            return tail
        }
    }

    /// The last changes of the newest backup up to a revision; empty if there is none, or if it cannot be read.
    package static func ofBackup(
        upTo revision: Int64, of cluster: ClusterIncarnation, in archive: BackupArchive
    ) async -> StoredTail {
        // Revision 1 is that of an empty cluster.
        guard revision > 1, let backups = try? await archive.backupsAlone(of: cluster).backups,
            let backup = backups.first(where: { $0.content.revision <= revision && !$0.isInDoubt })
        else { return StoredTail() }
        return (try? await StoredTail(of: backup, in: archive)) ?? StoredTail()
    }

    /// The last changes of a log that ends with a revision; nil if it has none, or if they cannot be read.
    package static func ofLog(_ log: ChangeLog, at revision: Int64, among segments: SegmentIndex) async -> StoredTail? {
        let end: LogEnd? = try? await BlockingTask.run { try await LogEnd(of: log, at: revision, among: segments) }
        return end.flatMap { $0.tail.isEmpty ? nil : $0.tail }
    }

    /// Adds a later change.
    mutating func add(_ pair: KeyValue, isDeletion: Bool) {
        deletion = isDeletion ? pair : nil
        if !isDeletion { write = Self.comparable(pair) }
    }

    func followed(by later: StoredTail) -> StoredTail {
        var tail: StoredTail = later.isEmpty ? self : later
        tail.write = later.write ?? write
        return tail
    }

    /// Returns unless the members have another history.
    ///
    /// - Throws: The same error as `confirm`.
    package func require(at members: EtcdEndpoints, of cluster: ClusterIncarnation) async throws(ArchiveError) {
        _ = try await confirm(at: members, of: cluster)
    }

    /// Reads the keys of the changes at their revisions; one member that has a change is enough.
    ///
    /// - Throws: `ArchiveError` with a `lostRevision` if the members have another history.
    func confirm(at members: EtcdEndpoints, preferring preferred: EtcdClient? = nil, of cluster: ClusterIncarnation)
        async throws(ArchiveError) -> Answer
    {
        var answer: Answer = .confirmed
        for (change, expected) in [(deletion, nil), (write, write)] {
            guard let change else { continue }
            let isReplaced: Mutex<Bool> = Mutex(false)
            let first: Answer? = await TimelyAnswer.first(of: members, preferring: preferred) { client in
                do throws(EtcdError) {
                    let found: KeyValue? = try await client.get(
                        change.key, revision: change.modRevision, isSerializable: true, timeout: RecorderPace.call)
                    guard found.map(Self.comparable) != expected else { return .confirmed }
                    isReplaced.withLock { $0 = true }
                    return nil
                } catch {
                    return error.code == .compacted ? .compacted : nil
                }
            }
            if first != .confirmed, isReplaced.withLock({ $0 }) {
                throw Self.otherHistory(
                    of: cluster, lacking: change.modRevision,
                    "the cluster has another revision \(change.modRevision) now")
            }
            if first != .confirmed, answer != .unanswered { answer = first ?? .unanswered }
        }
        return answer
    }

    private static func comparable(_ pair: KeyValue) -> KeyValue {
        var pair: KeyValue = pair
        if pair.value.count > largestValue { pair.value = [] }
        return pair
    }

    /// The error for a cluster that lacks a stored change; `evidence` is a clause.
    package static func otherHistory(of cluster: ClusterIncarnation, lacking revision: Int64, _ evidence: String)
        -> ArchiveError
    {
        var error: ArchiveError = ArchiveError(
            .incomplete, "the change log of \(cluster)", "\(evidence): its data was replaced by an older state",
            remedy: "the report of the cluster shows how to continue")
        error.lostRevision = revision
        return error
    }
}
