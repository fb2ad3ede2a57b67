extension [EtcdInspection] {
    /// The database size at which `cluster` rejects writes; nil if it is unknown or switched off.
    ///
    /// The quota of an Imported cluster is the smallest one that its members showed to the newest of these inspections
    /// that has one.
    package func quota(of cluster: EtcdCluster) -> ByteCount? {
        guard cluster.spec.provider != .local else { return cluster.appliedSpec.storage.quota ?? .gibibytes(2) }
        let seen = compactMap { inspection -> (time: Timestamp, quota: ByteCount)? in
            let quotas = inspection.status.evidence.compactMap { $0.figures["quota"].flatMap { ByteCount($0) } }
            guard let time = inspection.status.lastRunTime, let quota = quotas.min() else { return nil }
            return (time, quota)
        }
        return seen.max { $0.time < $1.time }?.quota
    }
}
