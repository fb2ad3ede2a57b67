package import Model

/// Judges a cluster from its stored records: all findings of its report that no inspection has made.
package struct ClusterJudge {
    /// The remedy for records that the controller no longer updates.
    static let controllerRemedy: Remedy =
        "Run `lodestone wait --for ready`. If the controller is not ready, read its log."

    package let backup: BackupFindings
    package let drill: DrillFindings
    package let loss: PossibleLoss
    private let cluster: EtcdCluster
    private let gateways: [EtcdGateway]
    private let migrations: [EtcdMigration]
    private let now: Timestamp

    package init(
        _ cluster: EtcdCluster, _ backups: [EtcdBackup], _ gateways: [EtcdGateway], _ migrations: [EtcdMigration],
        at now: Timestamp
    ) {
        backup = BackupFindings(cluster, backups, at: now)
        drill = DrillFindings(cluster, at: now)
        loss = LossJudge(cluster: cluster, backup: backup, migrations: migrations, now: now).loss
        self.cluster = cluster
        self.gateways = gateways
        self.migrations = migrations
        self.now = now
    }

    /// The findings of a cluster that should serve; `inspected` are those of its inspections.
    package func findings(besides inspected: [Finding]) -> [Finding] {
        var all: [Finding] = [phase(inspected), pause, hibernation].compactMap(\.self) + backup.findings
        all +=
            [backup.endedBackups(losing: loss), drill.finding, backup.missingBackup].compactMap(\.self)
            + RestartJudge(cluster: cluster, now: now).findings
        if let failing = FailingChange.finding(of: cluster, at: now) { all.append(failing) }
        all += SourceFindings.findings(of: cluster) + SharedNode.findings(of: cluster)
        all += ProtectionFindings(cluster: cluster, backups: backup.backups, gateways: gateways).findings
        if let exports = ExpiringExports.finding(of: cluster, at: now) { all.append(exports) }
        return all + stoppedWork + gateways.flatMap(gatewayFindings)
    }

    /// The findings of a retired cluster, about which nothing is overdue or missing.
    package var findingsAtRest: [Finding] {
        (cluster.metadata.deletionTimestamp == nil ? [] : stoppedWork) + gateways.flatMap(gatewayFindings)
    }

    /// The findings of an inspection that still count; a stale result is one itself.
    package func findings(of inspection: EtcdInspection) -> [Finding] {
        let type: InspectionType = inspection.spec.type
        // The health inspection says which members served before the controller stopped them.
        let stored: [Finding] = type == .health && cluster.hasFailedToStop ? [] : inspection.status.findings
        let found: [Finding] = stored.map { FullDatabase.curing($0, of: cluster) }
        guard inspection.isStale(at: now), !inspection.spec.suspend, let time = inspection.status.lastRunTime else {
            return found
        }
        let stale: Finding = Finding(
            .inspectionStale, .warning,
            "the \(type.rawValue.lowercased()) inspection should run every \(inspection.pace.goText) but last "
                + "ran \((now - time).ageText) ago", remedy: Self.controllerRemedy)
        return [stale] + found
    }

    /// The findings of a gateway; a stale status is one itself.
    private func gatewayFindings(_ gateway: EtcdGateway) -> [Finding] {
        guard gateway.isStale(at: now), let time = gateway.status.observedTime else { return gateway.status.findings }
        let stale = Finding(
            .gatewayUnknown, .warning,
            "gateway \(gateway.metadata.name) was last asked \((now - time).ageText) ago; its state is now unknown",
            remedy: Self.controllerRemedy)
        return [stale] + gateway.status.findings
    }

    private var stoppedWork: [Finding] { StoppedWork.findings(of: cluster, backup.backups, migrations, at: now) }

    private func phase(_ found: [Finding]) -> Finding? {
        if cluster.isStale(at: now) {
            let phase = cluster.status.phase.rawValue
            let message =
                cluster.status.observedTime.map {
                    "the members were last observed \((now - $0).ageText) ago, when the cluster was \(phase)"
                } ?? "the members were never observed, although the cluster is \(phase) by its status"
            return Finding(
                .statusStale, .warning, "\(message); its state is now unknown", remedy: Self.controllerRemedy)
        }
        return PhaseFinding(cluster: cluster, found: found, now: now).finding
    }

    /// Reports that `spec.paused` is set, and which members stay down because of it.
    private var pause: Finding? {
        guard cluster.spec.paused else { return nil }
        let edit = cluster.metadata.command("edit ec \(cluster.metadata.name)")
        let remedy: Remedy = "To resume, run \(edit) and set spec.paused to false."
        let down = cluster.status.members.filter { $0.pid == nil && $0.phase != .running }.map(\.name)
        guard cluster.spec.provider == .local, !down.isEmpty else {
            return Finding(
                .paused, .info, "the controller makes no changes to the cluster because spec.paused is true",
                remedy: remedy)
        }
        return Finding(
            .membersDownWhilePaused, .warning, members: down,
            "\(down.count.counted("member is", "members are")) down and not restarted, "
                + "because spec.paused is true", remedy: remedy)
    }

    /// Reports why the members still run although `spec.hibernated` is set.
    private var hibernation: Finding? {
        guard let message = cluster.status.hibernation?.message, !message.isEmpty, cluster.spec.hibernated else {
            return nil
        }
        let isStopping: Bool = cluster.status.hibernation?.time != nil
        let edit: ShellCommand = cluster.metadata.command("edit ec \(cluster.metadata.name)")
        return Finding(
            .notHibernated, .warning,
            isStopping ? message : "the members still run although spec.hibernated is true: \(message)",
            remedy: StoppedWorkRemedy.remedy(awaiting: cluster.status.hibernation?.awaitedHosts ?? [])
                ?? "If this does not end by itself, run \(edit) and correct the spec.")
    }
}
