import Archive
import Diagnosis
package import Etcd
package import Model
import System
import Threads

/// Turns a verified database in the draft of a data directory into the data of a member of a new cluster.
package struct MemberRestore: Sendable {
    package let summary: DatabaseSummary
    /// The ID of the cluster from which the data came; 0 if it is unknown.
    package let source: ClusterID
    package let members: [EtcdMember]
    package let name: String
    /// The record of the cluster, if other members may have been restored with a smaller raise.
    package var joined: EtcdCluster?
    /// The quota of the member; nil sets no limit.
    private let quota: DatabaseQuota?

    package init(
        summary: DatabaseSummary, source: ClusterID, members: [EtcdMember], name: String, quota: DatabaseQuota?,
        joined: EtcdCluster? = nil
    ) {
        self.quota = quota
        self.summary = summary
        self.source = source
        self.members = members
        self.name = name
        self.joined = joined
    }

    package struct Outcome: Sendable {
        package let cluster: RestoredCluster
        /// By how much the revision was raised.
        package let bump: Int64
        /// The size of the database in bytes.
        package let size: Int64
        /// The number of live keys.
        package let keys: Int
        /// What HashKV answers for the revision at which the member starts.
        package let hash: KeyspaceHash
        /// What the database lacks or guesses.
        package let warnings: [String]
    }

    /// Raises the revision, fits the database into the quota as far as possible, and writes the identity of the member.
    ///
    /// - Throws: `DatabaseError`.
    package func write(into draft: String, bump planned: Int64) async throws -> Outcome {
        try await BlockingTask.run {
            let path = "\(draft)/snap/db"
            let fitted: DatabaseFitting.Outcome = try DatabaseFitting(bump: planned, quota: quota)
                .apply(to: path, summary, isSnapshot: false)
            let file = try DatabaseFile(path: path)
            // After the raise, HashKV covers only the live keys, whichever backup they came from.
            let data = try RestoredCluster.digest(of: file, hashKV: fitted.summary.hash.hash)
            func cluster(_ bump: Int64) -> RestoredCluster {
                RestoredCluster(members: members, source: source, revision: summary.revision + bump, data: data)
            }
            let shared = joined.flatMap {
                MemberChoice.bump(joining: $0, as: name, from: summary.revision, upTo: planned) { cluster($0).id }
            }
            let bump: Int64 = shared ?? planned
            let revision: Int64 = summary.revision + bump
            let hash: KeyspaceHash = KeyspaceHash(
                hash: fitted.summary.hash.hash, revision: revision,
                compactRevision: planned > 0 ? revision : fitted.summary.hash.compactRevision)
            let outcome = Outcome(
                cluster: cluster(bump), bump: bump, size: Int64(fitted.summary.byteCount),
                keys: fitted.summary.liveKeys, hash: hash, warnings: fitted.warnings)
            let own = outcome.cluster.members.first { $0.name == name }?.id ?? 0
            var writer: MemberDataWriter = MemberDataWriter(of: own, in: outcome.cluster)
            if planned > 0 { writer.raise = (summary.revision, revision) }
            try writer.write(into: draft)
            return outcome
        }
    }
}
