import Members
import Model
import Plans
import Store
import System

/// Does what `DrillStep` decides, and reads what it asks for.
struct DrillExecutor: Sendable {
    let store: RecordStore
    let hosts: HostBoard
    /// Limits how many trial restores run at once, so that they do not overload the host.
    let turns: Limiter

    func perform(_ effect: DrillEffect, for cluster: EtcdCluster, noting facts: inout DrillFacts) async throws {
        let (uid, namespace) = (cluster.metadata.uid, cluster.metadata.namespace)
        switch effect {
        case .readBackups:
            let labels = [EtcdCluster.label: cluster.metadata.name]
            facts.backups = try await store.list(EtcdBackup.self, in: namespace, labels: labels)
        case .readCopy(let name): facts.copy = try await store.find(EtcdCluster.self, named: name, in: namespace)
        case .readBackup(let name): facts.backup = try await store.find(EtcdBackup.self, named: name, in: namespace)
        case .readInspections:
            let name: String = EtcdCluster.inspectionName(.health, of: cluster.metadata.name)
            facts.inspections = try await store.find(EtcdInspection.self, named: name, in: namespace).map { [$0] } ?? []
        case .readVersions: facts.installed = await hosts.installedVersions()
        case .readDrills: facts.drills = try await store.list(EtcdCluster.self, labels: [EtcdCluster.drillKey: "true"])
        case .takeTurn: facts.hasTurn = turns.take(uid)
        case .keepTurn: turns.keep(uid)
        case .releaseTurn: turns.release(uid)
        case .create(let copy):
            do throws(StoreError) {
                try await store.create(copy)
                facts.creationTime = .now
            } catch {
                guard case .alreadyExists = error else { throw error }
            }
        case .delete(let copy): try await store.delete(copy)
        }
    }
}

extension DrillStage: WorkedStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, from _: ClusterParts) -> DrillFacts {
        DrillFacts()
    }

    static func perform(
        _ effect: DrillEffect, for cluster: EtcdCluster, noting facts: inout DrillFacts, with parts: ClusterParts
    ) async throws {
        try await parts.drills.perform(effect, for: cluster, noting: &facts)
    }
}
