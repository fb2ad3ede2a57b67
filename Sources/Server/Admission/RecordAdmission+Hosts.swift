import Model
import Plans
import Store

extension RecordAdmission {
    /// Why the record of a machine may not be deleted; nil if it may.
    func residents(of record: Value) async throws(StoreError) -> String? {
        guard let host = try? EtcdHost(document: record) else { return nil }
        let name = host.metadata.name
        guard name != HostName.own else {
            return
                "it is the controller's own machine; to run no members there, run `lodestone host drain \(shell: name)`"
        }
        // A lost machine can be given up with the members that are still on it.
        if host.spec.drained, !host.status.answers { return nil }
        // The members of a cluster that is deleted at the same time are stopped later, through this record.
        let clusters: [EtcdCluster] = try await ProposedSet.once("stored clusters") { () async throws(StoreError) in
            try await ProposedSet.setAside { () async throws(StoreError) in try await store.list(EtcdCluster.self) }
        }
        let members = clusters.flatMap { cluster in
            cluster.hostedMembers.filter { $0.hostName == name }.map { "\($0.name) of \(cluster.displayName)" }
        }
        guard let first = members.first else {
            return try await ProposedSet.setAside { () async throws(StoreError) -> String? in
                try await GatewayRules(store: store).objection(toRemovingHost: name)
            }
        }
        let others = members.count == 1 ? "" : " and \(members.count - 1) more"
        return "it runs \(first)\(others); first run `lodestone host drain \(shell: name)`"
    }

    /// What draining a machine would do, for a dry run.
    func moves(_ new: EtcdHost, replacing old: EtcdHost) async -> [APIWarning] {
        guard new.spec.drained, !old.spec.drained,
            let records = try? await store.list(EtcdHost.self), let clusters = try? await store.list(EtcdCluster.self)
        else { return [] }  // A store that cannot be read rejects the write too.
        var facts: EffectFacts = EffectFacts(now: .now)
        facts.hosts = records
        let lines = DrainOutline(of: new.metadata.name, clusters, on: facts.machines(with: new)).lines
        return (lines.isEmpty ? ["the machine has no members"] : lines).map(APIWarning.plan)
    }
}
