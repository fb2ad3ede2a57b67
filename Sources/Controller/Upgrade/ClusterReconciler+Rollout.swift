import ControllerRuntime
import Model
import Plans
import Store

/// How a change of settings is prepared, noted and stopped.
extension ClusterReconciler {
    private static let check = "check of the members"

    /// Collects what is known for a change of the etcd version.
    func upgradeEvidence(of cluster: EtcdCluster) async throws -> UpgradeEvidence {
        var evidence = UpgradeEvidence(watch: services.upgradeWatch)
        guard let rollout = cluster.status.rollout, rollout.completionTime == nil, let start = rollout.startTime else {
            return evidence
        }
        if case .finished(.success(let result)) = await services.changes.state(of: Self.check, for: cluster) {
            evidence.check = result.check
        }
        guard rollout.backup.isEmpty, rollout.readMicroseconds != nil else { return evidence }
        let labels = [ControllerServices.clusterLabel: cluster.metadata.name]
        let backups = try await services.store.list(EtcdBackup.self, in: cluster.metadata.namespace, labels: labels)
        evidence.backups = backups.filter { backup in
            guard let creation = backup.metadata.creationTimestamp, creation >= start else { return false }
            return backup.metadata.deletionTimestamp == nil
                && ["", cluster.backupIncarnation].contains(backup.status.incarnation)
        }
        return evidence
    }

    /// Takes a step of a change that concerns no single member.
    ///
    /// - Returns: When the following step is due.
    func carryOut(_ step: RolloutStep, _ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Duration {
        switch step {
        case .begin(let version):
            cluster.status.rollout = ClusterRolloutStatus(of: cluster, to: version, at: now)
            begin(.version, &cluster, "preparing the change to etcd \(version)", at: now)
        case .check: return await check(&cluster, at: now)
        case .measured(let microseconds): cluster.status.rollout?.readMicroseconds = microseconds
        case .backUp:
            try await backUp(&cluster, at: now)
            return Self.changeInterval * 2
        case .backedUp(let name): cluster.status.rollout?.backup = name
        case .snapshot(let name, let version):
            guard var settings = cluster.status.members.first(where: { $0.name == name })?.settings else { break }
            settings.forcesRaftSnapshot = true
            cluster.continueRollout(to: version, at: now)
            configure(name, settings, .settings, &cluster, at: now)
            begin(.version, &cluster, "\(name) writes a raft snapshot before it gets etcd \(version)", at: now)
        case .halt(let name, let reason, let message):
            update(name, &cluster) { $0.formerSettings = nil }
            stopRollout(&cluster, reason, message, cluster.adviceWithoutReturn, at: now)
        }
        return .zero
    }

    /// Compares the members, unless a comparison is running.
    private func check(_ cluster: inout EtcdCluster, at now: Timestamp) async -> Duration {
        let condition = cluster.status.conditions[.progressing]
        // Until the result is known, a reason why the change cannot continue stays visible.
        if condition?.status != .false || condition?.reason == "UpToDate" {
            progress(&cluster, "Comparing", "the data and the reads of all members are being compared", at: now)
        }
        // A result that is still there is too old.
        _ = await services.changes.takeResult(of: Self.check, for: cluster)
        let checker = RolloutChecker(services: services, cluster: cluster)
        let rollout = cluster.status.rollout
        let before = rollout?.readMicroseconds
        let versions = before == nil ? [rollout?.next ?? "", cluster.spec.version ?? ""] : []
        await services.changes.start(Self.check, for: cluster) { _ in
            ChangeResult(check: await checker.check(before: before, versions: versions))
        }
        return Self.changeInterval
    }

    private func backUp(_ cluster: inout EtcdCluster, at now: Timestamp) async throws {
        let name = try await makeBackup(of: cluster, before: "upgrade", at: now)
        progress(&cluster, "BackingUp", "making the backup \(name)", at: now)
    }

    /// Requests a backup before something is done to a cluster, and returns its name.
    func makeBackup(of cluster: EtcdCluster, before work: String, at now: Timestamp) async throws -> String {
        var backup = EtcdBackup()
        let stamp = now.description.filter(\.isNumber)
        backup.metadata = ObjectMeta(
            name: "\(cluster.metadata.name)-\(work)-\(stamp)", namespace: cluster.metadata.namespace)
        backup.metadata.labels = [ControllerServices.clusterLabel: cluster.metadata.name]
        backup.spec.clusterRef = LocalReference(name: cluster.metadata.name)
        do {
            try await services.store.create(backup)
        } catch {
            // An interrupted pass has already created it.
            guard case .alreadyExists = error else { throw error }
        }
        return backup.metadata.name
    }

    /// Stores new settings for a member, which is then restarted.
    func configure(
        _ name: String, _ settings: MemberSettings, _ cause: ClusterAction.Cause, _ cluster: inout EtcdCluster,
        at now: Timestamp
    ) {
        cluster.continueRollout(to: settings.version, at: now)
        cluster.status.rollout?.memberTime = now.wholeSeconds
        update(name, &cluster) { member in
            member.formerSettings = member.settings
            // A member that gets its former version back must not keep writing snapshots.
            member.formerSettings?.forcesRaftSnapshot = nil
            member.settings = settings
        }
        let what = cause == .version ? "\(name) gets etcd \(settings.version)" : "\(name) gets new settings"
        // If the change of other settings was stopped, its reason stays.
        if cluster.status.rollout?.stopReason.isEmpty ?? false { cluster.status.rollout?.message = what }
        begin(cause, &cluster, what, at: now)
    }

    /// Gives a member its former settings back, and changes no other member until the spec changes.
    func revert(
        _ name: String, _ reason: String, _ message: String, _ cluster: inout EtcdCluster, at now: Timestamp
    ) {
        let member = cluster.status.members.first { $0.name == name }
        let cause = member?.cause ?? .settings
        if cause == .certificates { cluster.status.rollout?.failedTrust = member?.settings?.trust ?? "" }
        update(name, &cluster) { member in
            member.settings = member.formerSettings ?? member.settings
            member.formerSettings = nil
        }
        let advice = cause == .version ? cluster.adviceForReturn(of: name) : cluster.adviceForSettings(of: name)
        stopRollout(&cluster, reason, message, advice, at: now)
    }

    private func stopRollout(
        _ cluster: inout EtcdCluster, _ reason: String, _ cause: String, _ advice: String, at now: Timestamp
    ) {
        let message = "\(cause.withoutFullStop). \(advice)"
        cluster.status.rollout?.stopReason = reason
        cluster.status.rollout?.message = message
        cluster.status.lastErrors.record(RecordedError(code: reason, description: message, at: now))
        services.events.warning(cluster, reason, message)
    }
}

extension EtcdCluster {
    /// Begins a change of the members, unless one for the present spec is under way.
    fileprivate mutating func continueRollout(to version: String, at now: Timestamp) {
        guard status.rollout?.generation != metadata.generation || status.rollout?.completionTime != nil else { return }
        status.rollout = ClusterRolloutStatus(of: self, to: version, at: now)
    }
}

extension ClusterRolloutStatus {
    /// Begins a change of a cluster's members to a version.
    ///
    /// What was prepared for the same version stays valid once a member has it.
    init(of cluster: EtcdCluster, to version: String, at now: Timestamp) {
        self.init()
        let versions = cluster.plannedMembers.compactMap(\.settings?.version)
        if let last = cluster.status.rollout, last.completionTime == nil, last.next == version,
            versions.contains(version)
        {
            self = last
            (stopReason, message) = ("", "")
        } else {
            from = versions.first { $0 != version } ?? version
            startTime = now.wholeSeconds
        }
        generation = cluster.metadata.generation
        (to, next) = (cluster.spec.version ?? "", version)
    }
}
