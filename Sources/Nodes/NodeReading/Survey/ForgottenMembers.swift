import Diagnosis
import Etcd
import Model
import Threads

/// Finds the members that a node has left when it started a new cluster, and that still run the former one.
///
/// The new cluster, its backups and its record soon forget them. Only the data that was set aside still names them.
struct ForgottenMembers {
    /// The data that repairs have set aside, the newest first.
    let disks: [MemberDisk]
    let peers: PeerSurvey

    /// Those that the facts lack; their addresses may have new owners, so each must show the former cluster's ID.
    func running(beside facts: NodeFacts) async throws -> [EtcdMember] {
        guard let present = facts.disk.identity?.cluster else { return [] }
        let disks: [MemberDisk] = disks
        let former: (cluster: ClusterID, members: [EtcdMember])? = try await BlockingTask.run {
            for disk in disks {
                guard let cluster = disk.identity?.cluster, cluster != present else { continue }
                if let members = disk.stored?.members, members.count > 1 { return (cluster, members) }
            }
            return nil
        }
        // A cluster that has its former size again is not slowed down by addresses that are gone.
        guard let former, former.members.count > facts.disk.members.count else { return [] }
        let unasked: [EtcdMember] = former.members.filter { member in
            !member.matches(facts.own) && !facts.sightings.contains { $0.member.hasAddress(of: member) }
        }
        var anonymous: PeerSurvey = peers
        anonymous.credentials = nil
        return await anonymous.ask(unasked).filter { $0.cluster == former.cluster }.map(\.member)
    }
}
