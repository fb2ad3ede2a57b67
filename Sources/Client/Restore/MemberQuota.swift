import Archive
import Etcd
import Model
import NodeReading

/// The quota with which a restored member will start, as far as `lodestone restore member` can know it.
enum MemberQuota {
    /// From the settings of this node; nil if they switch it off.
    case configured(DatabaseQuota?)
    /// That of the cluster at the time of its backup.
    case backedUp(DatabaseQuota)
    /// Neither the node nor the backup has one.
    case assumed(DatabaseQuota)

    init(of node: NodeDescription?, restoring backup: BackupManifest) {
        if let node, node.server == nil || node.flags["quota-backend-bytes"] != nil {
            self = .configured(DatabaseQuota(flags: node.flags))
        } else {
            // k3s and RKE2 pass their own arguments to etcd.
            self = backup.notedQuota.map(MemberQuota.backedUp) ?? .assumed(backup.expectedQuota)
        }
    }

    var limit: DatabaseQuota? {
        switch self {
        case .configured(let quota): quota
        case .backedUp(let quota), .assumed(let quota): quota
        }
    }

    /// Judges the size of the restored database.
    ///
    /// - Throws: `CommandFailure` if a known quota is too small, unless the restore is forced.
    func warnings(at size: Int64, isForced: Bool) throws -> [String] {
        guard let obstacle = limit?.obstacle(at: size) else { return [] }
        let flag: String = "--quota-backend-bytes=\(DatabaseQuota.suggested(for: size).bytes)"
        switch self {
        case .configured where !isForced:
            throw CommandFailure(
                "\(obstacle); nothing was restored\nset \(flag) in the settings of etcd, and run the command again")
        case .backedUp where !isForced:
            throw CommandFailure(
                "\(obstacle), which the backup names; nothing was restored\nadd --force, and start etcd with \(flag)")
        case .configured, .backedUp, .assumed: return ["\(obstacle); start etcd with \(flag)"]
        }
    }
}
