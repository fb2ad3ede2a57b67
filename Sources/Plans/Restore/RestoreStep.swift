package import Model

/// Creates a new Local cluster from a backup, phase by phase, before it runs like any other cluster.
///
/// The backup is fetched and verified, each member's data directory is created and verified, and the members are
/// verified while they run behind a fence: at private addresses that no client knows. Only then does the cluster serve
/// clients: at these addresses if no other setting has to change, or else at the planned ones after a restart. The
/// original cluster is never contacted; everything about it comes from the manifest.
///
/// Each phase is stored before its work begins, and repeated after a kill: unfinished data directories are never
/// started, and programs that survived the controller are ended first. Only clusters with TLS, users or automatic
/// compaction need the phase Proving, in which the files of the stopped members are hashed.
package enum RestoreStep {
    private static let pollInterval: Duration = .milliseconds(500)

    /// The next round; the pass continues if the cluster has no restore, if that is complete, or if the members follow a source.
    package static func step(
        _ cluster: EtcdCluster, _ facts: RestoreFacts, now: Timestamp
    ) -> Step<EtcdCluster, RestoreEffect> {
        guard cluster.spec.restore != nil, cluster.status.restore?.phase != .succeeded else { return Step(cluster) }
        var draft = RestoreDraft(cluster, facts, now)
        if cluster.status.restore == nil, !cluster.status.clusterID.isEmpty {
            // The members have the data of a deleted cluster, which the restore must not replace.
            draft.restore.phase = .succeeded
            draft.restore.message = "nothing is restored, because the members have the data of a deleted cluster"
            return draft.finished(nil)
        }
        do {
            if let outcome = try beginAgain(&draft) { return draft.finished(outcome) }
            try facts.after(.members(.reserve))
            if let outcome = try FillingStep.follow(&draft) { return draft.finished(outcome) }
            if draft.step.failure != nil { return draft.step }
            if draft.restore.phase == .following { return draft.finished(nil) }
            if cluster.spec.paused, draft.restore.phase != .failed {
                draft.show("Paused", "the restore continues when spec.paused is false")
                draft.step.next = .again(after: .seconds(30), because: "the cluster is paused")
                return draft.step
            }
            if let outcome = try awaitSnapshot(&draft) { return draft.finished(outcome) }
            let outcome = try work(&draft)
            return draft.finished(outcome)
        } catch {
            return error.step(cluster)
        }
    }

    /// The next round for a cluster that is not planned yet, because its source could not be read.
    package static func step(
        _ cluster: EtcdCluster, refusedBy failure: RestoreFailure, _ facts: RestoreFacts, now: Timestamp
    ) -> Step<EtcdCluster, RestoreEffect> {
        var draft = RestoreDraft(cluster, facts, now)
        do {
            let outcome = try perform(
                RestorePlan.next(in: .pending, .failed(failure), failures: draft.restore.failures), &draft)
            return draft.finished(outcome)
        } catch {
            return error.step(cluster)
        }
    }

    /// Begins a restore again whose members are on the host of the former leader, which this controller cannot reach.
    ///
    /// The destination of a migration is filled again by the migration itself.
    private static func beginAgain(_ draft: inout RestoreDraft) throws(Awaited<RestoreEffect>) -> Outcome? {
        let (facts, hosts) = (draft.facts, draft.cluster.plannedMembers.map(\.hostName))
        guard draft.cluster.spec.restore?.migrationRef == nil, draft.restore.phase != .failed,
            let former = hosts.first(where: { HostName.isController($0) && $0 != facts.ownHost })
        else { return nil }
        try facts.after(.planAgain)
        draft.cluster.status.clusterID = ""
        draft.cluster.status.incarnation = facts.incarnation
        draft.cluster.status.members = facts.members ?? []
        let startTime = draft.restore.startTime
        draft.restore = ClusterRestoreStatus()
        draft.restore.startTime = startTime
        draft.step.normal(
            "RestoreBegunAgain", "the restore began on machine \(former), whose controller no longer leads")
        return .again(after: .zero, because: "the members are stored before the restore begins again")
    }

    /// Waits until the client has sent the whole file; nil if the cluster needs no file, or if it is complete.
    private static func awaitSnapshot(_ draft: inout RestoreDraft) throws(Awaited<RestoreEffect>) -> Outcome? {
        guard draft.restore.phase == .pending, let snapshot = draft.cluster.spec.restore?.snapshot else { return nil }
        try draft.facts.after(.read(.receivedBytes))
        let received = draft.facts.receivedBytes
        guard received < snapshot.size else { return nil }
        draft.restore.message =
            "received \(ByteCount(received).rounded) of \(ByteCount(snapshot.size).rounded) of \(snapshot.title); if "
            + "\"lodestone restore\" was interrupted, run it again"
        draft.show("Receiving")
        return .again(after: .seconds(1), because: "the snapshot is being sent")
    }

    /// Follows the job of the stored phase.
    private static func work(_ draft: inout RestoreDraft) throws(Awaited<RestoreEffect>) -> Outcome {
        let (cluster, restore) = (draft.cluster, draft.restore)
        try draft.facts.after(.read(.job(restore.phase.rawValue)))
        let action = RestorePlan.next(
            in: restore.phase, draft.facts.job, failures: restore.failures,
            isMigration: cluster.spec.restore?.migrationRef != nil && !cluster.isRaised(restore),
            isRaised: cluster.isRaised(restore), opensInPlace: restore.opensInPlace(cluster))
        return try perform(action, &draft)
    }

    private static func perform(
        _ action: RestorePlan.Action, _ draft: inout RestoreDraft
    ) throws(Awaited<RestoreEffect>) -> Outcome {
        let (facts, phase) = (draft.facts, draft.restore.phase)
        switch action {
        case .choose:
            let failure: RestoreFailure? = try choose(&draft)
            if facts.isLooking {
                // After a failure, its reason stays until the next attempt has ended.
                if draft.restore.failures == 0 { draft.show("Fetching", "reading the storage") }
                return .again(after: pollInterval, because: "the storage is being read")
            }
            if let failure {
                return try perform(
                    RestorePlan.next(in: phase, .failed(failure), failures: draft.restore.failures), &draft)
            }
            draft.show("Fetching")
            return .again(after: .zero, because: "the chosen backup is stored before it is fetched")
        case .begin: try facts.after(.start(job: phase.rawValue, draft.restore))
        case .wait:
            if case .waiting = facts.job {
                draft.note(RestoreProgress(part: 0, message: "waiting for other restores"), of: phase)
            }
            if case .running(let progress?) = facts.job { draft.note(progress, of: phase) }
        case .advance(let next):
            guard case .succeeded(let result) = facts.job else { return try draft.enter(next) }
            return try draft.enter(next, with: result)
        case .retry(let failure, let wait): return draft.retry(failure, after: wait)
        case .giveUp(let failure): return try draft.giveUp(failure)
        case .nothing: return .settled
        }
        draft.show(phase.rawValue)
        return .again(after: pollInterval, because: "the restore is running")
    }

    /// Stores the choice of the backup with the private addresses; returns why that is not possible.
    private static func choose(_ draft: inout RestoreDraft) throws(Awaited<RestoreEffect>) -> RestoreFailure? {
        guard draft.cluster.status.clusterID.isEmpty else {
            return RestoreFailure(
                "AlreadyFormed", "the cluster has already formed; restore into a new EtcdCluster", .over)
        }
        let facts = draft.facts
        try facts.after(.choose(plansFence: draft.restore.fence.isEmpty))
        draft.restore.startTime = draft.restore.startTime ?? draft.now.wholeSeconds
        guard !facts.isLooking else { return nil }
        if let backup = facts.backup { draft.restore.take(backup) }
        if let failure = facts.failure { return failure }
        if let snapshot = draft.cluster.spec.restore?.snapshot {
            (draft.restore.backup, draft.restore.message) = (snapshot.title, "verifying \(snapshot.title)")
        } else if let owner = facts.backup?.cluster {
            draft.restore.message = "fetching \(draft.restore.backup) of \(owner.namespace ?? "")/\(owner.name)"
        }
        if draft.restore.fence.isEmpty { draft.restore.fence = facts.fence }
        (draft.restore.phase, draft.restore.failures) = (.fetching, 0)
        draft.step.normal("RestoreBegun", draft.restore.message)
        return nil
    }
}
