import Model

/// The finding about a migration that fails, is behind, or has different data.
enum MigrationFinding {
    /// How long a destination may stop following, or a way back recording, as they do while the controller restarts.
    static let patience: Duration = .seconds(30)
    /// The findings that say that a cluster does not serve.
    private static let outages: Set<FindingCode> = [.clusterQuorumLost, .quorumLost, .clusterUnreachable]
    /// The reasons of the conditions that make a migration critical.
    private static let criticalReasons: Set<String> = [
        "LeasesSplit", "Different", "SourceHistoryChanged", "WritesAfterCutover", "LateWritesConflict",
    ]

    /// The finding; nil if the migration has no problem.
    static func finding(of migration: EtcdMigration, _ report: MigrationReport, at now: Timestamp) -> Finding? {
        let stall = stall(of: migration, at: now)
        guard report.state == .critical || report.state == .attention || stall != nil else { return nil }
        let (metadata, name) = (migration.metadata, migration.metadata.name)
        var remedy: Remedy = "Run \(metadata.command("describe em \(name)")) to see its conditions and events."
        if report.phase == .failed {
            remedy += " If you do not need the migration any more, run \(metadata.command("delete em \(name)"))."
        }
        let losing: Condition? = migration.status.conditions[.catchingUp].flatMap { $0.status == .false ? $0 : nil }
        if losing != nil, report.state != .critical { remedy = catchUpRemedy(metadata, report) }
        if report.state != .critical, startFailure(of: migration) != nil { remedy = startRemedy(metadata, report) }
        if report.state != .critical, MigrationReport.troubleOfWayBack(migration, at: now) != nil {
            remedy = remedyForWayBack(of: migration)
        }
        if report.state != .critical, let own = remedyForRefusal(of: migration) ?? remedyAfterEnd(of: migration) {
            remedy = own
        }
        if let own = remedyForOtherHistory(of: migration) { remedy = own }
        let problem: String = trouble(of: migration, report, stall, at: now)
        var finding = Finding(
            .migrationProblem, report.state == .critical ? .critical : .warning,
            "migration \(name) to \(report.destination): \(problem)", remedy: remedy)
        finding.since = (stall ?? losing)?.lastTransitionTime
        return finding
    }

    /// The ways to remove or to accept what a cut-over or a rollback waits for; nil if it waits for no person.
    private static func remedyForRefusal(of migration: EtcdMigration) -> Remedy? {
        guard let refusal = MigrationReport.refusal(migration) else { return nil }
        guard refusal.reason == "RisksNotAccepted" else {
            let destination: String = migration.spec.destinationRef.name
            return
                "To keep the writes, set spec.goal to Migrated; you can then migrate \(destination) to a new cluster. "
                + "To roll back without them, \(Remedy(stored: migration.acceptance(of: [.lostWrites])))."
        }
        let risks: [MigrationRisk] = migration.openRisks
        guard !risks.isEmpty else { return nil }
        var remedy: Remedy = Remedy()
        for risk in risks { remedy += "To remove the risk \(risk.type.rawValue): \(Remedy(stored: risk.remedy)). " }
        return remedy + "To continue anyway, \(Remedy(stored: migration.acceptance(of: risks.map(\.type))))."
    }

    private static func remedyForWayBack(of migration: EtcdMigration) -> Remedy {
        let metadata: ObjectMeta = migration.metadata
        guard migration.status.wayBack?.state == .broken else {
            return "Remove the cause that the message names. The way back then continues by itself; "
                + "\(metadata.command("describe em \(metadata.name)")) shows its state."
        }
        return
            "\(migration.spec.destinationRef.name) is not affected. To leave it with all writes, migrate it to a new "
            + "cluster. If you need no rollback, run \(metadata.command("delete em \(metadata.name)"))."
    }

    /// The remedy for a rollback that leaves keys or clients behind, and for a lifted freeze; nil for other problems.
    private static func remedyAfterEnd(of migration: EtcdMigration) -> Remedy? {
        let (metadata, name): (ObjectMeta, String) = (migration.metadata, migration.metadata.name)
        let (source, destination): (String, String) = (
            migration.spec.sourceRef.name, migration.spec.destinationRef.name
        )
        if migration.status.conditions[.sourceFrozen]?.reason == "FreezeLifted" {
            var remedy: Remedy = "Connect all clients to \(destination). The controller freezes \(source) again."
            remedy += " To return to \(source) instead, run \(metadata.command("migrate rollback \(name)"))."
            remedy += " To keep both clusters in use, run \(migration.sourceRelease)."
            return remedy
        }
        guard migration.status.phase == .rolledBack, MigrationReport.troubleAfterEnd(migration) != nil else {
            return nil
        }
        var remedy: Remedy = "Connect all clients of the moved keys to \(source)."
        if migration.status.retiredCluster == destination {
            var retired: ObjectMeta = metadata
            retired.name = destination
            remedy += " Then run \(metadata.command("delete em \(name)")); \(destination) stays retired."
            let release: ShellCommand = ClusterRetirement.releaseCommand(for: retired, successor: source)
            return remedy + " To reach the keys that only it has, release it with \(release)."
        }
        remedy += " Copy the keys that you need from \(destination)."
        remedy += " Then run \(metadata.command("delete em \(name)"))."
        if migration.isDestinationFrozen { remedy += " That also lifts the freeze of \(destination)." }
        return remedy
    }

    /// The remedy if the source has lost the history that the destination copied; nil for other problems.
    private static func remedyForOtherHistory(of migration: EtcdMigration) -> Remedy? {
        let hasOtherHistory: Bool = migration.status.conditions[.synced]?.reason == "SourceHistoryChanged"
        guard hasOtherHistory, migration.spec.reverses == nil, migration.spec.goal == .migrated else { return nil }
        let (metadata, name): (ObjectMeta, String) = (migration.metadata, migration.metadata.name)
        let (source, destination): (String, String) = (
            migration.spec.sourceRef.name, migration.spec.destinationRef.name
        )
        var remedy: Remedy = "\(destination) may have the only copy of writes that \(source) has lost."
        remedy += " To open \(destination) for clients, run \(metadata.command("migrate failover \(name)"))."
        remedy += " If you do not need these writes, run \(metadata.command("delete em \(name)")), delete "
        remedy += "\(destination), and create the migration again."
        return remedy
    }

    private static func catchUpRemedy(_ metadata: ObjectMeta, _ report: MigrationReport) -> Remedy {
        var remedy: Remedy = "Reduce the writes to \(report.source) below the rate that \(report.destination) applies."
        remedy += " Or give \(report.destination) faster disks, or a faster connection to the controller."
        remedy += " Then run \(metadata.command("migrate watch \(metadata.name)")) to see the time left."
        return remedy
    }

    private static func startRemedy(_ metadata: ObjectMeta, _ report: MigrationReport) -> Remedy {
        var remedy: Remedy = "If etcd rejects a flag, run \(metadata.command("edit ec \(report.destination)")) and "
        remedy += "correct spec.args. Otherwise remove the cause that the message names."
        remedy += " The migration then continues by itself."
        return remedy
    }

    /// The condition that says why the members of the destination do not start; nil if there is none.
    private static func startFailure(of migration: EtcdMigration) -> Condition? {
        migration.status.conditions[.ready].flatMap { $0.reason == "DestinationDoesNotStart" ? $0 : nil }
    }

    /// The report with the cause of its finding, if that is an outage of an end, or a write to the retired one.
    static func explaining(
        _ base: MigrationReport, of migration: EtcdMigration, by clusters: [ClusterReport]
    ) -> MigrationReport {
        let hasLateWrites: Bool =
            MigrationReport.lateWrites(migration)?.reason == "WritesAfterCutover"
            && migration.status.conditions[.leasesKept]?.reason != "LeasesSplit"
        guard base.finding?.severity == .warning && !base.phase.isOver || hasLateWrites else { return base }
        let ends = clusters.filter {
            $0.namespace == base.namespace && ($0.name == base.source || $0.name == base.destination)
        }
        var report = base
        let causes: Set<FindingCode> = hasLateWrites ? [.retiredClusterChanged] : outages
        report.finding?.cause = ends.flatMap(\.findings).map(\.finding.code).first { causes.contains($0) }
        return report
    }

    /// The condition Synced if the destination had caught up, and its lag has been unknown for too long.
    private static func stall(of migration: EtcdMigration, at now: Timestamp) -> Condition? {
        let status = migration.status
        guard status.phase == .ready || status.phase == .replaying && status.proof != nil,
            let synced = status.conditions[.synced], synced.status == .unknown, let since = synced.lastTransitionTime,
            now - since >= patience
        else { return nil }
        return synced
    }

    /// The worst condition that is not met, or else the message of the report.
    private static func trouble(
        of migration: EtcdMigration, _ report: MigrationReport, _ stall: Condition?, at now: Timestamp
    ) -> String {
        let conditions = migration.status.conditions
        let types: [ConditionType] = [
            .leasesKept, .proven, .catchingUp, .synced, .sourceFrozen, .steady, .wayBack, .cutOver,
        ]
        let unmet: [Condition] = types.compactMap { type in
            // A source that accepts writes is no problem by itself.
            guard let condition = conditions[type], condition.status == .false, condition.reason != "NotFrozen",
                type != .proven || !migration.hasAcceptedDifferences
            else { return nil }
            return condition
        }
        if report.state != .critical, let failure = startFailure(of: migration) { return failure.message }
        if let critical = unmet.first(where: { criticalReasons.contains($0.reason) }), report.state == .critical {
            return critical.message
        }
        if let refusal = MigrationReport.refusal(migration) { return refusal.message }
        if let trouble = MigrationReport.troubleAfterEnd(migration) { return trouble }
        if let late = unmet.twoWritableEnds.first { return late.message }
        if let trouble = MigrationReport.troubleOfWayBack(migration, at: now) { return trouble }
        if let first = unmet.first { return first.message }
        if let stall { return "\(report.destination) does not get the changes of \(report.source): \(stall.message)" }
        let failures = report.phase.isOver ? 0 : migration.status.cutoverFailures
        return failures > 0 ? "failed cut-overs: \(failures); \(report.message)" : report.message
    }
}
