package import Model

/// The cluster whose data a new cluster receives, as far as its record or its backup describes it.
package struct CopySource: Equatable, Sendable {
    package var name: String
    package var settings: SourceSettings
    /// Its record; nil if it is lost, or is in another namespace than the copy.
    package var record: EtcdCluster?
    /// Whether the Secrets that the settings name are in the namespace of the copy.
    package var sharesSecrets: Bool = true
    /// The fields that the migration does not pass on.
    package var dropped: [String] = []
    /// Whether the migration names the etcd version of the copy.
    package var namesVersion: Bool = false
    /// The name of the migration, if it creates the data of the copy's members.
    var filling: String?
    /// Whether the copy takes over without the last changes of the source.
    var isFailedOver: Bool = false
    /// A client URL at which other machines reached the source; nil if the copy needs no such address.
    package var networkEndpoint: String?
    /// The storage in which the backup was found; nil if the data comes from elsewhere.
    package var storage: BackupStorageSpec?

    package init(name: String, settings: SourceSettings, record: EtcdCluster? = nil) {
        (self.name, self.settings, self.record) = (name, settings, record)
        networkEndpoint = record?.networkEndpoint
    }

    /// The migration that fills a cluster from another one.
    package static func migration(to cluster: EtcdCluster, among migrations: [EtcdMigration]) -> EtcdMigration? {
        let named = cluster.spec.restore?.migrationRef?.name
        let migration = migrations.first {
            // The old source of a way back is no copy of the cluster that it follows.
            $0.spec.destinationRef.name == cluster.metadata.name && $0.spec.reverses == nil
                && (named == nil ? !$0.status.phase.isOver : $0.metadata.name == named)
        }
        return migration?.spec.sourceRef.name == cluster.metadata.name ? nil : migration
    }

    /// The source of a migration; nil if its record is lost, or belongs to another cluster now.
    ///
    /// `gateways` are those of the namespace. One that runs only on the controller's machine reaches any copy.
    package init?(of migration: EtcdMigration, record: EtcdCluster?, gateways: [EtcdGateway] = []) {
        guard let record, ["", record.status.clusterID].contains(migration.status.sourceClusterID) else { return nil }
        self.init(name: record.metadata.name, settings: SourceSettings(of: record), record: record)
        dropped = migration.spec.destination?.without ?? []
        namesVersion = migration.spec.destination?.version != nil
        filling = migration.spec.method.restoresDestination ? migration.metadata.name : nil
        isFailedOver = migration.spec.goal == .failedOver
        let ends = [migration.spec.sourceRef.name, migration.spec.destinationRef.name]
        let instances = gateways.filter { ends.contains($0.clusterName) }.flatMap(\.status.instances)
        if migration.spec.movesGateways, !instances.isEmpty, instances.allSatisfy({ HostName.isController($0.host) }) {
            networkEndpoint = nil
        }
    }
}
