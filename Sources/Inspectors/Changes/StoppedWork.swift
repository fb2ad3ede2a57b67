package import Model

/// The one rule for work that waits for a person: a condition that stays unmet, or a deletion that does not end.
///
/// A reason counts unless it is listed here, so that a new one is never silent. The listed ones pass by themselves, are
/// wanted, or have a finding of their own.
package enum StoppedWork {
    /// The kinds without a place in the report of a cluster, or whose own findings do not cover all their work.
    package static let otherKinds: [Kind] = [
        EtcdNotifier.kind, EtcdTrafficPolicy.kind, EtcdRollout.kind, EtcdMigration.kind, EtcdHostPool.kind,
    ]

    /// How long an unmet condition may pass by itself.
    private static let patience: Duration = .seconds(300)
    /// How long a change may be under way without a further step.
    private static let longestStep: Duration = .seconds(3600)

    /// The conditions of a cluster that other findings cover.
    private static let covered: Set<ConditionType> = [
        .available, .refillable, .backupReady, .logged, .consistent, .restored, .drilled, .learnersReady, .paused,
        .encrypted,
    ]
    private static let harmless: Set<String> = [
        "UpToDate", "Creating", "Restoring", "Preparing", "Applying", "Upgrading", "Moving", "RestartPending",
        "Following", "Frozen", "Paused", "Hibernated", "Deleting", "MachineShared", ClusterDisruption.waitReason,
        FullDatabase.reason, "NoQuorum", "MembersMissing", "HostSilent", EtcdRollout.waitReason,
    ]
    /// The reasons with which a change is under way, but needs something from outside.
    private static let demands: Set<String> = ["WaitingForClients", "CertificatesMissing"]

    /// The findings about a cluster and its backups.
    static func findings(
        of cluster: EtcdCluster, _ backups: [EtcdBackup], _ migrations: [EtcdMigration], at now: Timestamp
    ) -> [Finding] {
        let metadata: ObjectMeta = cluster.metadata
        guard metadata.annotations[ObjectMeta.heldKey] == nil else { return [] }
        guard metadata.deletionTimestamp == nil else {
            let message: String? = cluster.status.lastOperation.flatMap {
                $0.type == "Delete" && $0.state == "Error" ? $0.description : nil
            }
            let remedy: Remedy = StoppedWorkRemedy(cluster: cluster).deletion(among: migrations)
            return deletion(of: EtcdCluster.kind, metadata, message, remedy, at: now)
        }
        guard !cluster.spec.paused else { return disabledAuthentication(of: cluster) }
        var found: [Condition] = []
        for case let condition? in cluster.status.conditions.map({ unmet($0, of: cluster, at: now) })
        where !found.contains(where: { $0.reason == condition.reason }) {
            found.append(condition)
        }
        let own: [Finding] = found.map { condition in
            let subject: String =
                condition.type == .progressing ? "the change of the members" : "the work on the cluster"
            return finding(subject, condition, StoppedWorkRemedy(cluster: cluster).remedy(for: condition))
        }
        return own + waiting(among: backups, at: now)
    }

    /// The findings about a record of one of ``otherKinds``.
    package static func findings(of kind: Kind, _ document: Value, at now: Timestamp) -> [Finding] {
        var decoding: Decoding = Decoding()
        guard let metadata = document["metadata"].flatMap({ ObjectMeta.decode($0, &decoding) }),
            metadata.annotations[ObjectMeta.heldKey] == nil
        else { return [] }
        let status: Value = document["status"] ?? [:]
        guard metadata.deletionTimestamp == nil else {
            let remedy: Remedy = StoppedWorkRemedy.deletion(of: kind, metadata, status: status)
            return deletion(of: kind, metadata, status["message"]?.string, remedy, at: now)
        }
        // Migrations and pools have findings for their conditions, and so have rollouts that have selected their clusters.
        let isCovered: Bool =
            kind == EtcdMigration.kind || kind == EtcdHostPool.kind
            || kind == EtcdRollout.kind && (status["phase"]?.string ?? "Pending") != "Pending"
        guard !isCovered, let conditions = status["conditions"].flatMap({ [Condition].decode($0, &decoding) }),
            let ready = conditions[.ready], ready.status == .false, hasLasted(ready, patience, at: now)
        else { return [] }
        return [finding(title(of: kind, metadata), ready, StoppedWorkRemedy.remedy(for: kind, metadata))]
    }

    /// The finding of a pool that does not work; nil if it does.
    package static func finding(of pool: EtcdHostPool) -> Finding? {
        guard let ready = pool.status.conditions[.ready], ready.status != .true,
            ready.reason != EtcdHostPool.connectingReason
        else {
            return nil
        }
        return Finding(
            .poolProblem, .warning,
            "pool \"\(pool.metadata.name)\" cannot keep its Pods: \(ready.message)",
            remedy:
                "Members keep serving, but a Pod that ends may not return. See `lodestone describe ehp \(shell: pool.metadata.name)`.",
            since: ready.lastTransitionTime)
    }

    /// The command that lets the work of a held record continue.
    package static func release(_ kind: Kind, _ metadata: ObjectMeta) -> ShellCommand {
        metadata.command("annotate \(kind.name.lowercased()) \(metadata.name) \(ObjectMeta.heldKey)-")
    }

    /// The finding for a record that a restored controller holds; nil if it is not held.
    package static func held(_ kind: Kind, _ metadata: ObjectMeta) -> Finding? {
        guard let reason = metadata.annotations[ObjectMeta.heldKey] else { return nil }
        return Finding(
            .recordHeld, .warning,
            "the controller leaves \(title(of: kind, metadata)) alone, because \(reason) when the controller was backed up",
            remedy: "If that was still so when the controller was lost, run \(release(kind, metadata)). "
                + "Otherwise delete the record, which changes no member and no data.")
    }

    /// The condition with the time since which it waits for a person; nil if it does not.
    private static func unmet(_ stored: Condition, of cluster: EtcdCluster, at now: Timestamp) -> Condition? {
        var condition: Condition = stored
        let status: EtcdClusterStatus = cluster.status
        // The findings about backups do not cover their users and roles, and the condition has already waited.
        if condition.reason == "RightsNotStored" { return condition }
        guard !covered.contains(condition.type), !harmless.contains(condition.reason) else { return nil }
        switch condition.type {
        case .progressing:
            // An edit may have ended the stop, and the next pass shows whether it has.
            guard condition.observedGeneration == cluster.metadata.generation else { return nil }
            // The status of the condition is the same from one reason to the next.
            let times: [Timestamp?] = [condition.lastTransitionTime, status.lastOperation?.lastUpdateTime]
            condition.lastTransitionTime = times.compactMap(\.self).max()
            guard condition.status != .false else { return condition }
            // A step that fails has the finding ChangeFailing.
            let limit: Duration = demands.contains(condition.reason) ? patience : longestStep
            return (status.action?.message ?? "").isEmpty && hasLasted(condition, limit, at: now) ? condition : nil
        // In the other phases, the findings about the members say why the cluster is not ready.
        case .ready where ![.pending, .creating].contains(status.phase): return nil
        default: return condition.status == .false && hasLasted(condition, patience, at: now) ? condition : nil
        }
    }

    /// The finding about a paused cluster that is open to all; without a pause, the controller corrects that at once.
    private static func disabledAuthentication(of cluster: EtcdCluster) -> [Finding] {
        guard let users = cluster.status.conditions[.usersReady], users.reason == EtcdCluster.disabledAuthReason
        else { return [] }
        let edit: ShellCommand = cluster.metadata.command("edit ec \(cluster.metadata.name)")
        var finding: Finding = Finding(
            .workStopped, .warning, users.message,
            remedy: "To enable authentication again, run \(edit) and set spec.paused to false.")
        finding.since = users.lastTransitionTime
        return [finding]
    }

    /// One finding for the backups that cannot begin, which all wait for the same settings.
    private static func waiting(among backups: [EtcdBackup], at now: Timestamp) -> [Finding] {
        for backup in backups where [.pending, .running].contains(backup.status.phase) {
            guard let ready = backup.status.obstacle, hasLasted(ready, patience, at: now) else { continue }
            let remedy: Remedy = StoppedWorkRemedy.remedy(for: EtcdBackup.kind, backup.metadata)
            return [finding("the backup \(backup.metadata.name)", ready, remedy)]
        }
        return []
    }

    private static func deletion(
        of kind: Kind, _ metadata: ObjectMeta, _ message: String?, _ remedy: Remedy, at now: Timestamp
    )
        -> [Finding]
    {
        var condition: Condition = Condition(
            .ready, .false, reason: "Deleting",
            message: message ?? "it has the finalizers \(metadata.finalizers.joined(separator: ", "))")
        condition.lastTransitionTime = metadata.deletionTimestamp
        guard hasLasted(condition, patience, at: now) else { return [] }
        return [finding("the deletion of \(title(of: kind, metadata))", condition, remedy)]
    }

    private static func finding(_ subject: String, _ condition: Condition, _ remedy: Remedy) -> Finding {
        Finding(
            .workStopped, .warning, "\(subject) has stopped (\(condition.reason)): \(condition.message)",
            remedy: remedy, since: condition.lastTransitionTime)
    }

    private static func hasLasted(_ condition: Condition, _ limit: Duration, at now: Timestamp) -> Bool {
        condition.lastTransitionTime.map { now - $0 >= limit } ?? false
    }

    private static func title(of kind: Kind, _ metadata: ObjectMeta) -> String {
        "\(kind.name) " + [metadata.namespace, metadata.name].filter { !$0.isEmpty }.joined(separator: "/")
    }
}
