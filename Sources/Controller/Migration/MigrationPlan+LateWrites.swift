import Model
import Plans

/// Decides how a completed migration watches its source, where forgotten clients may still write.
extension MigrationPlan {
    /// The next step of a completed migration.
    static func lateWrites(
        _ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus, _ facts: MigrationFacts
    ) -> Step {
        guard watchesSource(spec, status), !facts.isSourceLeaving, !facts.isSourceGone else { return .rest }
        // The replication would copy late writes over newer ones.
        guard facts.following == .none, !facts.isFormerFollowing else { return .endFormer }
        switch facts.removal {
        case .none: break
        case .done(.removed(let count)): return .removed(count)
        // The spec no longer asks for the removal.
        case .underway, .done, .failed: return .endLateWrites
        }
        if status.hasFailedOver, status.freezeTime != nil { return keepingFrozen(status, facts) }
        return switch facts.lateWrites {
        case .none: .findLateWrites
        case .underway: .idle
        case .done(.late(let revision, let writes)): .takeLateWrites(revision: revision, writes)
        case .done(.freeze(isActive: false)): .freezeReturned
        // A source that does not answer takes no writes. Any other failure is reported, and the next search continues.
        case .done, .failed: .rest
        }
    }

    /// Whether the source of a completed migration is watched: until its moved keys are removed.
    ///
    /// After a failover, the source may be restarted.
    static func watchesSource(_ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus) -> Bool {
        status.phase == .completed && spec.method != .v2ToV3 && status.removedKeys == nil && spec.goal != .rolledBack
            && (spec.cutover.source != .removed || !mayRemove(status))
    }

    /// Whether the moved keys may be removed from the source: only if the destination was proven equal, never with
    /// accepted differences.
    static func mayRemove(_ status: EtcdMigrationStatus) -> Bool {
        status.proof?.verdict == .equal && status.frozenRevision != nil
    }

    /// The next step to remove the moved keys from the source, if they may be removed.
    static func removal(_ status: EtcdMigrationStatus, _ facts: MigrationFacts) -> Step {
        // The removed keys must not count as late changes.
        guard facts.lateWrites == .none else { return .endLateWrites }
        return switch facts.removal {
        case .none: .remove
        case .underway: .wait("removing the migrated keys from the source")
        case .done(.removed(let count)): .removed(count)
        // Clients changed a key at both clusters.
        case .done(.late(let revision, let writes)): .takeLateWrites(revision: revision, writes)
        case .done: .remove
        case .failed(let failure): .retry(failure)
        }
    }
}
