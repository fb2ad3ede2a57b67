import ControllerRuntime
import Members
import Model
import Hosts
import Plans
import Store

/// Retires the members that were replaced while their host was away, and are still there when it answers again.
///
/// A member is retired only if its cluster has a record, and a quorum of this cluster answers; see `FormerMember`.
struct FormerMembers: Sendable {
    let store: RecordStore
    let reader: MembershipReader
    let executor: MemberExecutor
    let events: EventRecorder

    /// Stops these members on a host and moves their data into quarantine.
    ///
    /// - Returns: Whether all of them were retired. Without a quorum, nothing confirms the member list.
    /// - Throws: the error of the host or of the store.
    func retire(on host: any MemberHost) async throws -> Bool {
        // A record is stored before its members' homes are created, so the homes are listed first.
        let owners = Set(try await host.homes().compactMap(\.owner))
        var isDone = true
        for name in Set(owners.map(\.cluster)).sorted() {
            let parts = name.split(separator: "/").map(String.init)
            guard parts.count == 2, let cluster = try await store.find(EtcdCluster.self, named: parts[1], in: parts[0]),
                !cluster.status.clusterID.isEmpty
            else { continue }
            let own = owners.filter { FormerMember.isUnrecorded($0.facts, in: cluster, on: host.name) }
            guard !own.isEmpty else { continue }
            do {
                try await retire(own, of: cluster, on: host)
            } catch  where !(error is CancellationError) {
                isDone = false
            }
        }
        return isDone
    }

    private func retire(_ owners: Set<MemberIdentity>, of cluster: EtcdCluster, on host: any MemberHost) async throws {
        let list = try await reader.membership(of: cluster).list
        for found in try await host.examine(cluster.displayName) {
            // A home that was created after the record was read is not judged by this record.
            guard let owner = found.home.owner, owners.contains(owner),
                let member = FormerMember(
                    found.facts(on: host.name), of: cluster, among: list, ports: found.addresses?.ports ?? [])
            else { continue }
            events.normal(cluster, "MemberRetired", try await executor.outcome(of: .retireFormer(member), for: cluster))
        }
    }
}
