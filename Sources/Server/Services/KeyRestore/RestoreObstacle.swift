import Etcd
import Model
import Plans

/// Decides whether keys may be written into a cluster now.
enum RestoreObstacle {
    /// The size of a member's database, in bytes.
    struct Space {
        var size: Int64
        var inUse: Int64
        var quota: Int64
    }

    /// Why the members cannot even be read; nil if they serve.
    static func ofMode(_ cluster: EtcdCluster) -> String? {
        let state: String? =
            switch ClusterMode(of: cluster) {
            case .serving, .imported: nil
            case .deleting: "is being deleted"
            case .retired, .retiredImported:
                "is retired; restore the keys into \(cluster.status.retirement?.successor ?? "its successor")"
            case .recovering: "is being recovered; wait until the recovery ends"
            case .creating: "is being created; wait until it is Ready"
            case .restoring, .following: "is being restored, or follows another cluster; wait until it serves clients"
            case .hibernated: "is hibernated; set spec.hibernated to false"
            }
        return state.map { "\(name(cluster)) \($0)" }
    }

    /// Why `bytes` cannot be written into a cluster that serves; nil if they can.
    static func of(
        _ cluster: EtcdCluster, migrations: [EtcdMigration], alarms: [EtcdAlarm], space: Space?, bytes: Int
    ) -> String? {
        let (name, report) = (name(cluster), cluster.metadata.command("report \(cluster.metadata.name)"))
        if cluster.spec.paused { return "\(name) is paused; set spec.paused to false" }
        for migration in migrations {
            let (spec, status) = (migration.spec, migration.status)
            let title = "EtcdMigration \"\(migration.metadata.name)\""
            if spec.destinationRef.name == cluster.metadata.name, !status.phase.isOver {
                return "\(name) is the destination of \(title); restore the keys in its source, or after the cut-over"
            }
            if migration.holdsFrozen(cluster) {
                return "\(name) is frozen by \(title); its clients move to \(spec.destinationRef.name)"
            }
        }
        if alarms.contains(where: { $0.kind == .corrupt }) {
            return "\(name) rejects writes, because it is frozen or has the alarm CORRUPT; see \(report)"
        }
        if alarms.contains(where: { $0.kind == .noSpace }) {
            return "\(name) rejects writes, because it has the alarm NOSPACE; see \(report)"
        }
        // etcd uses free pages first, and adds each request to the size of the file when it checks the quota.
        guard let space, space.quota > 0,
            max(space.size + Int64(min(bytes, GuardedWriter.mostBytes)), space.inUse + Int64(bytes)) > space.quota
        else { return nil }
        return "\(ByteCount(Int64(bytes)).rounded) of keys would take \(name) past its quota of "
            + "\(ByteCount(space.quota).rounded); compact and defragment it, raise the quota, or select fewer keys"
    }

    private static func name(_ cluster: EtcdCluster) -> String { "EtcdCluster \"\(cluster.metadata.name)\"" }
}
