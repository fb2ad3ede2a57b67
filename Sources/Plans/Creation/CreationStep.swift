package import Model

/// What a new Local cluster needs done or read; the answers are in ``CreationFacts``.
package enum CreationEffect: Equatable, Sendable {
    /// Fails if the record names something outside its namespace.
    case requireReach
    /// Finds the record of the deleted cluster with this uid (`former`), and fails if its data or ports are gone.
    case findDeleted(String)
    /// Finds the members that this value of the annotation names (`adoption`), and fails if that is unclear.
    case findAdoptable(String)
    /// Plans a token, names, hosts and ports (`incarnation`, `members`), and fails beside members of the same name.
    case plan
}

/// What a pass has learned for a new cluster; a field has a meaning only after its effect.
package struct CreationFacts: RoundFacts {
    package var done: [CreationEffect] = []
    package var former: EtcdCluster?
    package var adoption: Adoption?
    package var incarnation: String = ""
    package var members: [MemberStatus] = []

    package init() {}
}

/// Gives a new Local cluster its members: those of a deleted cluster, those whose record was lost, or new ones.
///
/// Incarnation, names and ports are stored before any process starts and before any home changes, so that a restarted
/// controller finds them and continues. Members without a record are taken over only on request.
package enum CreationStep {
    package typealias Result = Step<EtcdCluster, CreationEffect>

    private static let stored: Outcome = .again(after: .zero, because: "the plan is stored before members start")

    /// Adds the finalizer to a cluster that lacks it or its members; the pass continues if it needs members.
    ///
    /// `expectsAnswers` is true while a host has not had the time to say what it has.
    package static func claim(_ cluster: EtcdCluster, expectsAnswers: Bool) -> Step<EtcdCluster, Never> {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        guard !expectsAnswers else {
            step.next = .again(after: .milliseconds(200), because: "the machines are asked what they have")
            return step
        }
        if !cluster.metadata.finalizers.contains(EtcdCluster.finalizer) {
            step.record.metadata.finalizers.append(EtcdCluster.finalizer)
        }
        // A learner on a selected machine needs TLS; a later change would give the first clients other endpoints.
        let isTakeOver = [EtcdCluster.adoptionKey, EtcdCluster.undeletionKey].contains {
            cluster.metadata.annotations[$0] != nil
        }
        let hasFarLearner = cluster.spec.learners?.hostSelector.isEmpty == false || !cluster.spec.learnerPool.isEmpty
        if hasFarLearner, cluster.spec.restore == nil, !isTakeOver {
            step.record.requireTLS()
        }
        if !cluster.status.incarnation.isEmpty, !cluster.status.members.isEmpty { step.next = stored }
        return step
    }

    /// The next round for a cluster that needs members; the pass continues if it asks for none that exist.
    package static func takeOver(_ cluster: EtcdCluster, _ facts: CreationFacts, now: Timestamp) -> Result {
        var step = Result(cluster)
        do {
            try facts.after(.requireReach)
            if let uid = cluster.metadata.annotations[EtcdCluster.undeletionKey] {
                try facts.after(.findDeleted(uid))
            } else if let wish = cluster.metadata.annotations[EtcdCluster.adoptionKey] {
                try facts.after(.findAdoptable(wish))
            }
        } catch {
            return error.step(cluster)
        }
        if let former = facts.former { undelete(former, &step, now) }
        if let adoption = facts.adoption { adopt(adoption, &step, now) }
        return step
    }

    /// The next round for a cluster that needs new members, after it has inherited the settings of its source.
    package static func plan(_ cluster: EtcdCluster, _ facts: CreationFacts, now: Timestamp) -> Result {
        guard facts.done.contains(.plan) else { return Awaited(effect: .plan).step(cluster) }
        var step = Result(cluster)
        let members = count(facts.members)
        (step.record.status.incarnation, step.record.status.members) = (facts.incarnation, facts.members)
        step.record.status.phase = .creating
        step.record.status.lastOperation = LastOperation(
            type: cluster.spec.restore == nil ? "Create" : "Restore", state: "Processing",
            description: "starting \(members) of etcd \(cluster.spec.version ?? "")", at: now)
        step.normal("Planned", "\(members) with cluster token \(facts.incarnation)")
        step.next = stored
        return step
    }

    /// Takes over the members of a deleted cluster, and what is known about their data.
    private static func undelete(_ former: EtcdCluster, _ step: inout Result, _ now: Timestamp) {
        var status = step.record.status
        status.incarnation = former.status.incarnation
        status.clusterID = former.status.clusterID
        status.revision = former.status.revision
        status.hibernation = former.status.hibernation
        status.retirement = former.status.retirement
        // etcd 3.5 does not report a downgrade that must still be cancelled.
        status.downgradingTo = former.status.downgradingTo
        status.usedDowngradeFrom = former.status.usedDowngradeFrom
        // The certificates are gone. The rest keeps TLS on, and lets the controller find users that it must turn off.
        if let tls = former.status.tls {
            status.tls = ClusterTLSStatus()
            status.tls?.required = tls.required
        }
        // If restored data requires users, the controller needs a certificate of root.
        if former.status.restore?.phase == .succeeded { status.restore = former.status.restore }
        if status.restore == nil, former.status.restore?.authEnabled == true {
            var restore: ClusterRestoreStatus = ClusterRestoreStatus()
            (restore.phase, restore.authEnabled) = (.succeeded, true)
            restore.message = "the members have the data of a deleted cluster"
            status.restore = restore
        }
        // The next recovery must state the same loss, and distrust the same members.
        if let recovery = former.status.recovery, recovery.phase != .succeeded, !recovery.isBegun {
            (status.history, status.doubtedMembers) = (former.history, former.status.doubtedMembers)
        }
        status.interludes = former.status.interludes
        // No segment says for how long the cluster was idle.
        if let log = former.status.backup?.log, log.gapTime == nil, former.status.trustsLog(at: log.time),
            former.displayName == step.record.displayName
        {
            status.backup = ClusterBackupStatus()
            status.backup?.log = log
        }
        func returning(_ member: MemberStatus) -> MemberStatus {
            var fresh = member
            (fresh.pid, fresh.startTime, fresh.unhealthyTime, fresh.restarts) = (nil, nil, nil, 0)
            (fresh.phase, fresh.role, fresh.message) = (.pending, .unknown, "")
            // The authority was deleted with the record; all members start with certificates of a new one.
            fresh.settings?.trust = ""
            fresh.formerSettings?.trust = ""
            return fresh
        }
        (status.members, status.learners) = (
            former.plannedMembers.map(returning), former.status.learners.map(returning)
        )
        status.phase = .creating
        let message = "\(count(status.members)) of \(former.displayName) with their data"
        status.lastOperation = LastOperation(type: "Undelete", state: "Processing", description: message, at: now)
        step.record.status = status
        // A member with new settings is still to be judged, and gets its full time to start.
        if let version = status.members.first(where: { $0.formerSettings != nil })?.settings?.version {
            step.record.status.rollout = former.status.rollout
            step.record.status.rollout = ClusterRolloutStatus(of: step.record, to: version, at: now)
            step.record.status.rollout?.memberTime = now.wholeSeconds
        }
        step.normal("Undeleted", message)
        step.next = .again(after: .zero, because: "the members are stored before their data is moved")
    }

    private static func adopt(_ adoption: Adoption, _ step: inout Result, _ now: Timestamp) {
        var status = step.record.status
        (status.incarnation, status.members, status.clusterID) = (
            adoption.incarnation, adoption.members, adoption.clusterID
        )
        status.learners = adoption.learners
        if step.record.spec.restore != nil {
            // The members have the restored data already.
            var restore = status.restore ?? ClusterRestoreStatus()
            restore.phase = .succeeded
            restore.message = "the restored members were adopted"
            status.restore = restore
        }
        status.phase = .unknown
        let lost = adoption.missing.isEmpty ? "" : "; without data: \(adoption.missing.joined(separator: ", "))"
        let message =
            "adopted \(count(adoption.members)) of incarnation \(adoption.incarnation), cluster ID "
            + "\(adoption.clusterID)\(lost)"
        status.lastOperation = LastOperation(type: "Adopt", state: "Processing", description: message, at: now)
        step.record.status = status
        if adoption.missing.isEmpty { step.normal("Adopted", message) } else { step.warning("Adopted", message) }
        step.next = .again(after: .zero, because: "the adoption is stored before it is made")
    }

    private static func count(_ members: [MemberStatus]) -> String {
        members.count.counted("member")
    }
}
