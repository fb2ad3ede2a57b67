extension EtcdCluster {
    /// The database size at which the cluster rejects writes; nil if it is unknown or switched off.
    ///
    /// The quota of an Imported cluster is the smallest one that its members showed to the newest of `inspections` that
    /// has one.
    package func quota(seenBy inspections: [EtcdInspection]) -> ByteCount? {
        guard spec.provider != .local else { return appliedSpec.storage.quota ?? .gibibytes(2) }
        let seen = inspections.compactMap { inspection -> (time: Timestamp, quota: ByteCount)? in
            let quotas = inspection.status.evidence.compactMap { $0.figures["quota"].flatMap { ByteCount($0) } }
            guard let time = inspection.status.lastRunTime, let quota = quotas.min() else { return nil }
            return (time, quota)
        }
        return seen.max { $0.time < $1.time }?.quota
    }
}
