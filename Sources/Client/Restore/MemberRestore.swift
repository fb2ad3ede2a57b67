import Archive
import Etcd
import Model
import System
import Threads

/// Turns a verified database in the draft of a data directory into the data of a member of a new cluster.
struct MemberRestore: Sendable {
    let summary: DatabaseSummary
    /// The ID of the cluster from which the data came; 0 if it is unknown.
    let source: ClusterID
    let members: [EtcdMember]
    let name: String
    /// The record of the cluster, if other members may have been restored with a smaller raise.
    var joined: EtcdCluster?

    struct Outcome: Sendable {
        let cluster: RestoredCluster
        /// By how much the revision was raised.
        let bump: Int64
    }

    /// Raises the revision, verifies the database again, and writes the identity of the member.
    ///
    /// - Throws: `DatabaseError`; `CommandFailure` if the file has other figures than before.
    func write(into draft: String, bump planned: Int64) async throws -> Outcome {
        try await BlockingTask.run {
            let path = "\(draft)/snap/db"
            var content = try SystemContent(of: try DatabaseFile(path: path))
            if planned > 0 { content.compact(at: summary.revision + planned) }
            try content.write(into: path)
            // After the raise, HashKV covers only the live keys, whichever backup they came from.
            let file = try DatabaseFile(path: path)
            let found = try file.summary()
            guard found.revision == summary.revision + planned, found.records == summary.records,
                found.liveKeys == summary.liveKeys, found.leases == summary.leases
            else { throw CommandFailure("\(path) does not contain what was written to it; check the disk") }
            let data = try RestoredCluster.digest(of: file, hashKV: found.hash.hash)
            func cluster(_ bump: Int64) -> RestoredCluster {
                RestoredCluster(members: members, source: source, revision: summary.revision + bump, data: data)
            }
            let shared = joined.flatMap {
                MemberChoice.bump(joining: $0, as: name, from: summary.revision, upTo: planned) { cluster($0).id }
            }
            let outcome = Outcome(cluster: cluster(shared ?? planned), bump: shared ?? planned)
            if let shared { content.compact(at: summary.revision + shared) }
            let own = outcome.cluster.members.first { $0.name == name }?.id ?? 0
            let state = FirstRaftState(of: own, in: outcome.cluster)
            state.apply(to: &content)
            try content.write(into: path)
            try state.write(into: draft)
            return outcome
        }
    }
}
