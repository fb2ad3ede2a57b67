package import Model

/// Decides which successful trial restores say nothing about the present data any more.
package enum DrillLapses {
    /// Whether the last success restored no keys, and clients have written since; a pass must then mark it.
    package static func isPending(in cluster: EtcdCluster) -> Bool {
        cluster.status.drill?.lastSuccess.map { isOvertaken($0, in: cluster) } ?? false
    }

    /// Marks the results; a mark stays, because retention and users delete the backups that prove it.
    static func mark(_ cluster: inout EtcdCluster, among backups: [EtcdBackup], at now: Timestamp) {
        let newest: EtcdBackup? = BackupSchedulePlan(backups, incarnation: cluster.acceptedIncarnation, at: now).good
            .first
        for (index, result) in (cluster.status.drill?.history ?? []).enumerated()
        where result.verdict == .passed && result.lapse == nil {
            let tested: EtcdBackup? = backups.first { $0.metadata.name == result.backup }
            // With the change log, a trial restore can have caught only the first few writes.
            let isSuperseded: Bool = tested?.status.keys == 0 && newest?.status.keys ?? 0 > 0
            let isWithdrawn: Bool = tested?.isWithdrawn ?? false
            guard isWithdrawn || isSuperseded || isOvertaken(result, in: cluster) else { continue }
            let lapse: DrillLapse = isWithdrawn ? .withdrawn : .empty
            cluster.status.drill?.history[index].lapse = lapse
            cluster.status.drill?.history[index].message += "; it no longer counts, because it tested \(lapse.words)"
        }
    }

    private static func isOvertaken(_ result: DrillResult, in cluster: EtcdCluster) -> Bool {
        guard result.keys == 0, let tested = result.revision, let present = cluster.status.revision, present > tested
        else { return false }
        return !cluster.status.members.contains { $0.keyCount?.keys == 0 && $0.keyCount?.revision == present }
    }
}
