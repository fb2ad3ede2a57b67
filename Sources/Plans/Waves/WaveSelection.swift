package import Model

/// Selects the clusters of an `EtcdRollout` and divides them into waves.
package struct WaveSelection {
    private let rollout: EtcdRollout
    private let facts: WaveFacts
    /// The clusters that match the selector, the least important first.
    private let clusters: [EtcdCluster]

    /// Selects among the clusters of the facts.
    package init(_ rollout: EtcdRollout, _ facts: WaveFacts) {
        (self.rollout, self.facts) = (rollout, facts)
        let selected = facts.subjects.values.map(\.cluster).filter { cluster in
            !cluster.isDrill && cluster.metadata.deletionTimestamp == nil && rollout.selects(cluster)
        }
        clusters = WaveDivision.ranked(selected)
    }

    private var isTooLarge: Bool { clusters.count > EtcdRollout.clusterLimit }

    /// The dry runs that the plan needs.
    package var questions: [AuthoredWrite] {
        let patch = rollout.spec.change.specPatch
        return isTooLarge
            ? [] : clusters.filter { facts.trials[$0.displayName] == nil }.map { AuthoredWrite(patch, of: $0.metadata) }
    }

    /// The status with which the rollout begins; clusters that the author cannot read are not in it.
    package func status(at now: Timestamp) -> EtcdRolloutStatus {
        var status = EtcdRolloutStatus()
        status.startTime = now.wholeSeconds
        guard !isTooLarge else {
            (status.phase, status.reason) = (.aborted, "TooManyClusters")
            status.message =
                "the selector matches more than \(EtcdRollout.clusterLimit) clusters; divide them among several rollouts"
            return status
        }
        let division: WaveDivision = WaveDivision(waves: rollout.spec.waves)
        status.waves = division.empty
        guard let last = status.waves.indices.last else { return status }
        let (visible, skips) = (clusters.filter { facts.trials[$0.displayName] != .hidden }, Set(rollout.skips))
        let oldest = visible.filter { !skips.contains($0.displayName) }.compactMap(\.localVersion).min()
        let entries: [WaveCluster] = visible.map { entry(of: $0, oldest: oldest, formerValues: &status.formerValues) }
        let places: [String: Int] = division.places(of: zip(visible, entries).filter { $1.state == .pending }.map(\.0))
        var others: [(wave: Int, entry: WaveCluster)] = []
        for (cluster, var entry) in zip(visible, entries) {
            if let wave = places[entry.name] {
                status.waves[wave].clusters.append(entry)
            } else {
                if entry.state == .pending { entry.end(as: .skipped, .noWave) }
                others.append((division.wave(byLabelsOf: cluster) ?? last, entry))
            }
        }
        for (wave, entry) in others { status.waves[wave].clusters.append(entry) }
        status.counts = WaveCounts(status.clusters)
        return status
    }

    /// The status of a dry run, which also has the warnings and what each cluster would wait for now.
    package func preview(at now: Timestamp) -> EtcdRolloutStatus {
        var status = status(at: now)
        let judge = WaveJudge(rules: rollout.spec.stopWhen, change: rollout.spec.change, now: now)
        status.update { entry in
            guard entry.state == .pending, let subject = facts.subject(of: entry) else { return }
            if case .accepted(let warnings)? = facts.trials[entry.name] { entry.warnings = warnings }
            if subject.cluster.metadata.isApplied {
                entry.warnings.append(
                    "apply manages the record, and its next run conflicts with the change; write "
                        + "\(rollout.spec.change.specPatch.json) into spec in the manifest too")
            }
            if entry.reason.isEmpty { entry.note(judge.obstacle(to: subject, takenBy: facts.taken[entry.name])) }
        }
        return status
    }

    /// Why a cluster keeps its newer version; nil if it has none, or if the rollout asks for a downgrade.
    ///
    /// An upgrade that is started again finds no older cluster. So a downgrade to another minor version also needs a
    /// selection in which no cluster has the version yet.
    private func objection(toDowngrading cluster: EtcdCluster, oldest: EtcdVersion?) -> WaveReason? {
        guard let wanted = rollout.spec.change.version.flatMap({ EtcdVersion($0) }), let own = cluster.localVersion,
            let oldest, own > wanted
        else { return nil }
        let isUpgrade: Bool =
            oldest < wanted || oldest == wanted && (own.major, own.minor) != (wanted.major, wanted.minor)
        guard isUpgrade || rollout.spec.change.downgrade != true else { return nil }
        let way: String = isUpgrade ? "selects only newer clusters" : "has spec.change.downgrade: true"
        return WaveReason("Newer", "it has the newer etcd \(own); to downgrade it, start a rollout that \(way)")
    }

    /// Whether the manifests of a cluster and of the rollout were applied together, as on an empty controller.
    ///
    /// The rollout may have ended long ago, so the manifest of the cluster is the later word.
    private func isCreatedWithRollout(_ cluster: EtcdCluster) -> Bool {
        guard rollout.metadata.isApplied, cluster.metadata.isApplied else { return false }
        if cluster.spec.provider == .local, cluster.status.clusterID.isEmpty { return true }
        guard let own = rollout.metadata.creationTimestamp, let other = cluster.metadata.creationTimestamp else {
            return false
        }
        return other >= own
    }

    private func entry(of cluster: EtcdCluster, oldest: EtcdVersion?, formerValues: inout [Value]) -> WaveCluster {
        var entry = WaveCluster()
        (entry.name, entry.uid) = (cluster.displayName, String(cluster.metadata.uid.prefix(8)))
        let (change, answer) = (SpecChange(patch: rollout.spec.change.specPatch), facts.trials[entry.name])
        if rollout.skips.contains(entry.name) {
            entry.end(as: .skipped, .skippedByUser)
        } else if rollout.spec.change.version != nil, cluster.spec.provider == .imported {
            entry.end(as: .skipped, WaveReason("Imported", "Lodestone does not run its members"))
        } else if let newer = objection(toDowngrading: cluster, oldest: oldest) {
            entry.end(as: .skipped, newer)
        } else if change.isNeedless(for: cluster.spec) {
            entry.end(as: .unchanged, nil)
        } else if isCreatedWithRollout(cluster) {
            entry.end(as: .skipped, WaveReason("CreatedFromManifest", "it is new, and has the spec of its manifest"))
        } else if case .forbidden(let message)? = answer {
            entry.end(as: .skipped, WaveReason("Forbidden", message))
        } else if let rest = WaveReason(restOf: cluster) {
            entry.end(as: .skipped, rest)
        } else if let standby = WaveReason(standby: cluster, lacking: rollout.spec.change) {
            entry.end(as: .skipped, standby)
        } else {
            let former = change.undoing(for: cluster.spec)
            if !formerValues.contains(former) { formerValues.append(former) }
            entry.former = formerValues.firstIndex(of: former)
            entry.note(answer.flatMap(WaveReason.init))
        }
        return entry
    }
}

extension EtcdRollout {
    /// The clusters of `spec.skip`, as `NAMESPACE/NAME`.
    var skips: [String] { spec.skip.map { $0.contains("/") ? $0 : "\(metadata.namespace)/\($0)" } }
}

extension EtcdCluster {
    /// The etcd version that Lodestone gives the members; nil if it does not run them.
    fileprivate var localVersion: EtcdVersion? {
        spec.provider == .local ? EtcdVersion(spec.version ?? status.version) : nil
    }
}
