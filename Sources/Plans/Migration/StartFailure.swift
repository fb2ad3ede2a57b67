import Model

/// Why the members of a migration's destination do not start.
///
/// The destination retries by itself, so the migration only reports the cause while it waits.
struct StartFailure: Sendable, Equatable {
    static let reason: String = "DestinationDoesNotStart"

    /// The cause, with etcd's own words.
    let message: String

    /// Reads the status of the destination; nil if no start has failed, or if its members have started since.
    init?(of destination: EtcdCluster, for migration: EtcdMigration) {
        let status: EtcdClusterStatus = destination.status
        let cause: String?
        if let restore = status.restore, restore.phase != .succeeded {
            // The message of the restore changes with each new attempt.
            let hasFailed: Bool = restore.hasFailedStart && restore.seeding == migration.status.seeding
            cause = hasFailed ? status.lastOperation?.description : nil
        } else {
            let ended: MemberStatus? = status.members.first { [.failed, .backingOff].contains($0.phase) }
            let isNew: Bool = migration.status.phase == .preflight && status.clusterID.isEmpty
            cause = isNew ? ended.map { "\($0.name): \($0.message)" } : nil
        }
        guard let cause, !migration.status.phase.isOver else { return nil }
        message = "\(destination.metadata.name) does not start: \(cause)"
    }

    /// The decision with this cause as its reason; nil if the decision does not wait for the destination.
    func explaining(_ decision: MigrationPlan.Decision) -> MigrationPlan.Decision? {
        switch decision {
        case .wait: .wait(message)
        case .retry(let failure) where failure.reason == MigrationFailure.clusterUnavailable:
            .retry(MigrationFailure(Self.reason, message, .again))
        default: nil
        }
    }

    /// Sets the condition Ready during a wait or a check, as a retry does; the first time, it also warns.
    func show(_ decision: MigrationPlan.Decision, in draft: inout MigrationStep, after stored: EtcdMigrationStatus) {
        guard decision == .wait(message) || decision == .check else { return }
        if stored.conditions[.ready]?.reason != Self.reason { draft.step.warning(Self.reason, message) }
        draft.set(Condition(.ready, .false, reason: Self.reason, message: message))
    }
}
