package import Model

extension ClusterRestore {
    /// Whether the restored database differs from that of the backup.
    package var isRewritten: Bool { revision != nil || time != nil || latest || revisionBump ?? 0 > 0 }
}
