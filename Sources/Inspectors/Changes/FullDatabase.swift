package import Model

/// A database that its newest data fills, so that neither compaction nor defragmentation makes room.
package enum FullDatabase {
    /// The reason of the condition Progressing.
    package static let reason: String = "DatabaseFull"

    /// A quota with room to grow: a power of two that is at least half as large again.
    package static func quota(above bytes: Int64) -> ByteCount {
        var wanted: ByteCount = .mebibytes(64)
        while wanted.bytes < min(bytes, MemberNumbers.largestAmount) / 2 * 3 { wanted.bytes *= 2 }
        return wanted
    }

    /// The finding with the remedy that works, if it is about such a database.
    static func curing(_ finding: Finding, of cluster: EtcdCluster) -> Finding {
        guard [.alarmNoSpace, .quotaNearlyUsed].contains(finding.code), let remedy = remedy(for: cluster) else {
            return finding
        }
        var cured: Finding = finding
        cured.remedySteps = remedy
        return cured
    }

    /// The remedy; nil unless the controller has removed all old revisions in vain.
    static func remedy(for cluster: EtcdCluster) -> Remedy? {
        guard cluster.status.conditions[.progressing]?.reason == reason, !cluster.spec.paused else { return nil }
        let metadata: ObjectMeta = cluster.metadata
        let used: Int64 = cluster.status.members.compactMap(\.dbSizeInUse?.bytes).max() ?? 0
        let otherwise: Remedy =
            "Old revisions are already removed. To keep the quota, delete keys; "
            + "\(metadata.command("inspect \(metadata.name) keyspace")) shows the largest prefixes."
        guard cluster.spec.provider == .local else {
            return "Raise --quota-backend-bytes, and restart one member after the other. Then run "
                + "\(metadata.command("alarm disarm \(metadata.name)")). \(otherwise)"
        }
        let wanted: ByteCount = quota(above: max(used, (cluster.spec.storage.quota ?? .gibibytes(2)).bytes))
        let patch: ShellCommand = metadata.patchCommand(["spec": ["storage": ["quota": wanted.encoded]]])
        return "Raise the quota: run \(patch). The controller then restarts the members and disarms the alarm. "
            + "\(otherwise)"
    }
}
