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

    package init(
        summary: DatabaseSummary, source: ClusterID, members: [EtcdMember], name: String, joined: EtcdCluster? = nil
    ) {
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
    }

    /// Raises the revision, verifies the database again, and writes the identity of the member.
    ///
    /// - Throws: `DatabaseError`; `NodeFailure` if the file has other figures than before.
    package func write(into draft: String, bump planned: Int64) async throws -> Outcome {
        try await BlockingTask.run {
            let path = "\(draft)/snap/db"
            var content = try SystemContent(of: try DatabaseFile(path: path))
            if planned > 0 { content.raise(from: summary.revision, to: summary.revision + planned) }
            try content.write(into: path)
            // After the raise, HashKV covers only the live keys, whichever backup they came from.
            let file = try DatabaseFile(path: path)
            let found = try file.summary()
            guard found.revision == summary.revision + planned, found.records == summary.records,
                found.liveKeys == summary.liveKeys, found.leases == summary.leases
            else { throw NodeFailure("\(path) does not contain what was written to it; check the disk") }
            let data = try RestoredCluster.digest(of: file, hashKV: found.hash.hash)
            func cluster(_ bump: Int64) -> RestoredCluster {
                RestoredCluster(members: members, source: source, revision: summary.revision + bump, data: data)
            }
            let shared = joined.flatMap {
                MemberChoice.bump(joining: $0, as: name, from: summary.revision, upTo: planned) { cluster($0).id }
            }
            let outcome = Outcome(cluster: cluster(shared ?? planned), bump: shared ?? planned)
            if let shared { content.raise(from: summary.revision, to: summary.revision + shared) }
            let own = outcome.cluster.members.first { $0.name == name }?.id ?? 0
            let state = FirstRaftState(of: own, in: outcome.cluster)
            state.apply(to: &content)
            try content.write(into: path)
            try state.write(into: draft)
            return outcome
        }
    }
}
