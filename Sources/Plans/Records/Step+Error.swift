import Model

extension Step where Record == EtcdCluster {
    /// Adds the event of a problem, and keeps it in the cluster's last errors.
    mutating func error(_ reason: String, _ message: String, at now: Timestamp) {
        warning(reason, message)
        record.status.lastErrors.record(RecordedError(code: reason, description: message, at: now))
    }
}
