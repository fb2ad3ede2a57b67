import Model
import Plans

/// The records of all kinds, in one namespace; they outlive the controller.
final class RecordStore {
    let clusters: Table<EtcdCluster>
    let secrets: Table<Secret>
    let backups: Table<EtcdBackup>
    let inspections: Table<EtcdInspection>
    let migrations: Table<EtcdMigration>
    let gateways: Table<EtcdGateway>
    let hosts: Table<EtcdHost>
    let pools: Table<EtcdHostPool>
    let rollouts: Table<EtcdRollout>
    let budgets: Table<EtcdDisruptionBudget>
    private var tables: [any OwnedRecords] = []

    init(in life: Life) {
        clusters = Table(in: life)
        secrets = Table(in: life) { _, _ in true }
        backups = Table(in: life)
        inspections = Table(in: life)
        migrations = Table(in: life)
        gateways = Table(in: life)
        hosts = Table(in: life)
        pools = Table(in: life)
        rollouts = Table(in: life)
        budgets = Table(in: life) { $0.spec == $1.spec }
        tables = [clusters, secrets, backups, inspections, migrations, gateways, hosts, pools, rollouts]
        for table in tables {
            table.watchDeletions { [unowned self] uid in
                for table in tables { table.deleteRecords(ownedBy: uid) }
            }
        }
    }

    /// The records with the label of a cluster.
    func backups(of cluster: EtcdCluster) -> [EtcdBackup] {
        backups.all.filter { $0.metadata.labels[EtcdCluster.label] == cluster.metadata.name }
    }
}

/// What the deletion of an owner needs from a table of any kind.
private protocol OwnedRecords {
    func watchDeletions(_ watcher: @escaping (_ uid: String) -> Void)
    func deleteRecords(ownedBy uid: String)
}

extension Table: OwnedRecords {
    fileprivate func watchDeletions(_ watcher: @escaping (String) -> Void) {
        watch { old, new in
            if let old, new == nil { watcher(old.metadata.uid) }
        }
    }

    fileprivate func deleteRecords(ownedBy uid: String) {
        for record in all where record.metadata.ownerReferences.contains(where: { $0.uid == uid }) {
            delete(record.metadata.name)
        }
    }
}
