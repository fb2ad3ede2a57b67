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
        let ranks = selected.map(Self.rank)
        clusters = selected.indices.sorted { ranks[$0] < ranks[$1] }.map { selected[$0] }
    }

    /// A label that is no number counts as most important, because a user cared to set it.
    private static func rank(_ cluster: EtcdCluster) -> (Int, Int, Int64, String) {
        let importance = cluster.metadata.labels[EtcdRollout.importanceLabel].map { Int($0) ?? .max } ?? 0
        let size = cluster.status.members.compactMap(\.dbSize?.bytes).max() ?? 0
        return (importance, cluster.status.members.count, size, cluster.displayName)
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
        let waves = rollout.spec.waves
        status.waves = waves.map { wave in
            var own = WaveStatus()
            own.name = wave.name
            return own
        }
        guard let last = waves.indices.last else { return status }
        var (shared, others): ([WaveCluster], [(wave: Int, entry: WaveCluster)]) = ([], [])
        let (visible, skips) = (clusters.filter { facts.trials[$0.displayName] != .hidden }, Set(rollout.skips))
        let oldest = visible.filter { !skips.contains($0.displayName) }.compactMap(\.localVersion).min()
        for cluster in visible {
            let entry = entry(of: cluster, oldest: oldest, formerValues: &status.formerValues)
            let wave = waves.firstIndex { !$0.selector.isEmpty && cluster.has(labels: $0.selector) }
            switch (entry.state, wave) {
            case (.pending, let wave?): status.waves[wave].clusters.append(entry)
            case (.pending, nil): shared.append(entry)
            default: others.append((wave ?? last, entry))
            }
        }
        var rest = shared[...]
        for (index, wave) in waves.enumerated() where wave.selector.isEmpty {
            let covered = (shared.count * (wave.percent ?? 100) + 99) / 100
            // In a small fleet, every wave gets a cluster while there is one.
            let own = rest.prefix(max(1, covered - rest.startIndex))
            status.waves[index].clusters += own
            rest = rest.dropFirst(own.count)
        }
        for var entry in rest {
            entry.end(as: .skipped, WaveReason("NoWave", "no wave covers it"))
            others.append((last, entry))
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
            if entry.reason.isEmpty { entry.note(judge.obstacle(to: subject, takenBy: facts.taken[entry.name])) }
        }
        return status
    }

    /// Why a cluster keeps its newer version; nil if it has none, or if the rollout is meant as a downgrade.
    ///
    /// An upgrade that is started again finds no older cluster. So a downgrade to another minor version also needs a
    /// selection in which no cluster has the version yet.
    private func objection(toDowngrading cluster: EtcdCluster, oldest: EtcdVersion?) -> WaveReason? {
        guard let wanted = rollout.spec.change.version.flatMap({ EtcdVersion($0) }), let own = cluster.localVersion,
            let oldest, own > wanted,
            oldest < wanted || oldest == wanted && (own.major, own.minor) != (wanted.major, wanted.minor)
        else { return nil }
        return WaveReason(
            "Newer", "it has the newer etcd \(own); to downgrade it, start a rollout that selects only newer clusters")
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

    fileprivate func has(labels: [String: String]) -> Bool { labels.allSatisfy { metadata.labels[$0.key] == $0.value } }
}
