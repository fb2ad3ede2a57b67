package import Model

/// The work that concerns several clusters.
extension FinishedWork {
    /// The entries of a pass over a migration, for both of its clusters; a way back is part of another migration.
    package static func entries(of new: EtcdMigration, since old: EtcdMigration, at now: Timestamp) -> [JournalWrite] {
        let status: EtcdMigrationStatus = new.status
        guard new.spec.reverses == nil else { return [] }
        let source: String = new.spec.sourceRef.name
        let destination: String = new.spec.destinationRef.name
        let route: String = "from \(source) to \(destination)"
        let isFailover: Bool = new.spec.goal == .failedOver
        var start: Timestamp?
        let sentence: String
        switch status.phase == old.status.phase ? nil : status.phase {
        case .completed?:
            // The pause of writes is not final yet: gateways may still add to it.
            sentence = "\(isFailover ? "failed over" : "cut over") \(route)"
            start = status.freezeTime ?? old.status.freezeTime
        case .rolledBack?: sentence = "rolled back the migration \(route); \(source) serves again"
        case .cancelled?: sentence = "ended the cancelled migration \(route)"
        case .failed?:
            sentence = "failed to migrate \(route): \(status.message)"
            start = status.startTime
        default:
            guard status.cutoverFailures > old.status.cutoverFailures else { return [] }
            sentence = "gave up an attempt to move the clients in the migration \(route)"
            start = old.status.freezeTime
        }
        var change: RecordedChange = RecordedChange(work: sentence, on: new, since: start, until: now)
        change.isPlanned = !isFailover
        change.isDangerous = status.phase != .cancelled
        return Set([source, destination]).sorted().map {
            JournalWrite(JournalSubject(namespace: new.metadata.namespace, name: $0), .change(change))
        }
    }

    /// The entry of a pass over a rollout, for its namespace; each cluster has the entries of its own change.
    package static func entries(of new: EtcdRollout, since old: EtcdRollout, at now: Timestamp) -> [JournalWrite] {
        guard new.status.phase != old.status.phase else { return [] }
        let name: String = new.metadata.name
        let sentence: String
        switch new.status.phase {
        case .completed: sentence = "completed the rollout \(name) in \(new.status.counts.changed.counted("cluster"))"
        case .stopped: sentence = "stopped the rollout \(name) (\(new.status.stop?.reason ?? new.status.reason))"
        case .reverted: sentence = "reverted the rollout \(name)"
        default: return []
        }
        let start: Timestamp? = new.status.phase == .completed ? new.status.startTime : nil
        var change: RecordedChange = RecordedChange(work: sentence, on: new, since: start, until: now)
        change.isPlanned = true
        change.isDangerous = new.status.phase != .completed
        return [JournalWrite(JournalSubject(namespace: new.metadata.namespace, name: ""), .change(change))]
    }
}
