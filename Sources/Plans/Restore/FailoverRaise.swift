import Model

/// Raises the revision of a standby after a failover that may have lost writes.
///
/// A running etcd cannot skip revisions. So the members return to private addresses, and the restore goes through its
/// phases once more, from a snapshot of the standby itself. The former data is quarantined.
package enum FailoverRaise {
    /// How long a member may take to stop: all of them stop, so a handover of the leadership would only delay clients.
    package static let grace: Duration = .milliseconds(200)

    /// Decides about the raise, and begins it.
    ///
    /// - Returns: When the next step is due; nil if the cluster serves with the revision that it has.
    static func begin(
        _ draft: inout RestoreDraft, after migration: EtcdMigration
    ) throws(Awaited<RestoreEffect>) -> Outcome? {
        guard migration.status.hasFailedOver, migration.spec.failoverRevisionBump != 0 else { return nil }
        let facts = draft.facts
        guard let amount = rule(for: migration).amount else { return nil }
        // A member that returned later would bring the former revisions back, and a failover must not wait for it.
        try facts.after(.read(.processes))
        guard !facts.isHostSilent else {
            warn(&draft, "a machine of the cluster does not answer")
            return nil
        }
        try facts.after(.members(.stop(grace: grace)))
        try draft.planFence()
        (draft.restore.phase, draft.restore.isOpen) = (.fetching, false)
        (draft.restore.revisionBump, draft.restore.failures) = (amount, 0)
        draft.restore.message = "raising the revision by \(amount), so that clients read everything again"
        draft.step.normal("RaisingRevision", draft.restore.message)
        return .again(after: .zero, because: "the phase is stored before its work starts")
    }

    /// Gives up a raise that fails while the former data is still in place, because the clients wait for the cluster.
    ///
    /// - Returns: When the next step is due; nil if the raise continues.
    static func abandon(_ draft: inout RestoreDraft) throws(Awaited<RestoreEffect>) -> Outcome? {
        guard draft.restore.phase == .fetching, draft.restore.failures >= 2, try draft.endJobs() else { return nil }
        try draft.facts.after(.members(.stopReachable), .read(.processes))
        // Members that stay at private addresses can be restarted later only if a quorum serves without them.
        let processes = draft.facts.processes
        guard processes.count(where: { $0.isUnknown || $0.pid != nil }) * 2 < processes.count else {
            draft.show("HostSilent", "waiting until the machines of most members answer")
            return .again(after: .seconds(1), because: "the machines are asked again")
        }
        warn(&draft, draft.restore.message)
        (draft.restore.revisionBump, draft.restore.isOpen) = (nil, true)
        return try draft.enter(.succeeded)
    }

    private static func warn(_ draft: inout RestoreDraft, _ why: String) {
        draft.step.warning("RevisionNotRaised", RevisionRaise.omission(because: why))
    }

    /// The situation of a destination after a failover: the source may have served more than it was seen to have.
    ///
    /// Its clients continue with the revisions that they have, at whichever address they reach it.
    static func rule(for migration: EtcdMigration) -> RevisionRaise {
        RevisionRaise(
            mayBeBehind: true, keepsEndpoints: true, isKubernetes: false,
            knownGap: (migration.status.sourceRevision ?? 0) - (migration.status.applied ?? 0),
            wish: migration.spec.failoverRevisionBump)
    }
}
