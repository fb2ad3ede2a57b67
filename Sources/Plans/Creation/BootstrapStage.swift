package import Model

/// Keeps a new cluster from starting empty beside its own backups, and chooses the restore for `spec.bootstrap`.
///
/// A storage that cannot be read is unknown, not empty. A restore begins only if no member of a former cluster answers,
/// and nothing has written to the storages for a while. Until the members are planned, a change of the spec decides
/// again, so a wrong key or version is corrected in the same record.
package enum BootstrapStage: ClusterStage {
    package typealias Round = Step<EtcdCluster, BootstrapEffect>

    /// How long a decision holds while the restore cannot begin; the former cluster may return meanwhile.
    private static let decisionAge: Duration = .seconds(300)

    private enum Verdict {
        case empty
        case restore(StoredIncarnation)
        case wait(BootstrapObstacle)
    }

    package static func step(_ cluster: EtcdCluster, _ facts: BootstrapFacts, in pass: inout ClusterPass) -> Round {
        if cluster.isRebuilt { return review(cluster, now: pass.now) }
        guard cluster.spec.restore == nil, !cluster.isDrill else { return Round(cluster) }
        guard cluster.spec.backup != nil, cluster.spec.bootstrap != .empty else { return startEmpty(cluster) }
        do {
            try facts.after(.survey)
            guard var survey = facts.survey else { return awaitSurvey(cluster, now: pass.now) }
            if facts.isDestination || cluster.status.clearing == .finished {
                // These are the backups of the empty members that a destination had before its migration.
                survey.found.removeAll { $0.revision == EtcdCluster.unwrittenRevision }
            }
            var step: Round = Round(cluster)
            switch verdict(&step.record, survey) {
            case .empty: return startEmpty(cluster)
            case .restore(let stored):
                try facts.after(.requireNoLeftovers)
                choose(stored, &step, now: pass.now)
            case .wait(let obstacle):
                try facts.after(.requireNoLeftovers)
                show(obstacle, &step, now: pass.now)
            }
            return step
        } catch {
            return error.step(cluster)
        }
    }

    package static func step(_ cluster: EtcdCluster, after error: any Error, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        PlanningStage.step(cluster, after: error, in: &pass)
    }

    /// Judges a survey, and notes in the record what later ones are compared with.
    private static func verdict(_ cluster: inout EtcdCluster, _ survey: BootstrapSurvey) -> Verdict {
        let restores: Bool = cluster.spec.bootstrap == .restoreOrEmpty
        let former: FormerClusters = FormerClusters(all: survey.found.filter { restores || !$0.isKnown })
        // A copy has nothing newer than a first storage that has backups, so its outage delays no restore.
        if let failure = survey.failures.first, !former.all.contains(where: \.copy.isEmpty) {
            return .wait(.unread(failure))
        }
        var watch: ClusterBootstrapStatus = cluster.status.bootstrap ?? ClusterBootstrapStatus()
        guard let last = former.last else {
            let hasVanished: Bool =
                survey.found.isEmpty && !watch.location.isEmpty && survey.locations.contains(watch.location)
            return hasVanished ? .wait(.vanished(location: watch.location)) : .empty
        }
        watch.location = last.location
        former.note(in: &watch, at: survey.time)
        cluster.status.bootstrap = watch
        let named: String? = cluster.metadata.annotations[EtcdCluster.bootstrapIncarnationKey]
        if named == nil, former.all.contains(where: { $0.name == last.name && $0.isRetired }) {
            return .wait(.retired(last))
        }
        guard restores else { return .wait(.undecided(last)) }
        if let url = former.all.compactMap(\.answering).first { return .wait(.answering(url: url)) }
        let rivals: [StoredIncarnation] = former.rivals(of: last)
        guard let chosen = named.map(former.best(named:)) ?? (rivals.isEmpty ? last : nil) else {
            return .wait(.unclear([last] + rivals, named: named))
        }
        if let key = chosen.missingKey { return .wait(.encrypted(location: chosen.location, key: key)) }
        guard let end = former.endOfWatch(watch, at: survey.time) else { return .restore(chosen) }
        return .wait(
            watch.wasActive
                ? .active(location: last.location, until: end) : .watching(location: last.location, until: end))
    }

    private static func startEmpty(_ cluster: EtcdCluster) -> Round {
        var step: Round = Round(cluster)
        guard let found = cluster.status.bootstrap else { return step }
        step.record.status.bootstrap = nil
        step.record.status.conditions.removeAll { $0.type == .ready }
        guard !found.location.isEmpty else { return step }
        step.normal("StartsEmpty", "the cluster starts empty; no backup in \(found.location) is changed")
        return step
    }

    /// The end of the job wakes the record; an obstacle stays until then.
    private static func awaitSurvey(_ cluster: EtcdCluster, now: Timestamp) -> Round {
        var step: Round = Round(cluster)
        if cluster.status.conditions[.ready] == nil {
            let message: String = "searching the storage for backups of a former cluster \(cluster.metadata.name)"
            step.record.status.conditions.set(
                Condition(.ready, .false, reason: "Creating", message: message), at: now,
                generation: cluster.metadata.generation)
        }
        step.next = .again(after: .seconds(5), because: "the storages are being read")
        return step
    }

    private static func show(_ obstacle: BootstrapObstacle, _ step: inout Round, now: Timestamp) {
        let remedy: Remedy? = obstacle.remedy(for: step.record.metadata)
        var found: ClusterBootstrapStatus = step.record.status.bootstrap ?? ClusterBootstrapStatus()
        found.reason = obstacle.reason
        found.problem = obstacle.problem(of: step.record.metadata)
        found.remedy = remedy?.description ?? ""
        step.record.status.bootstrap = found
        let message: String = remedy.map { "\(found.problem). \($0)" } ?? found.problem
        if remedy != nil, step.record.status.conditions[.ready]?.reason != obstacle.reason {
            step.warning(obstacle.reason, message)
        }
        var builder: ClusterStatusBuilder = ClusterStatusBuilder(now: now)
        builder.obstacle = .init(reason: obstacle.reason, message: message)
        builder.update(&step.record)
        if remedy == nil { step.record.status.phase = .pending }
        step.next = .again(after: obstacle.pause, because: "the storages may have the data of the cluster")
    }

    private static func choose(_ stored: StoredIncarnation, _ step: inout Round, now: Timestamp) {
        let generation: Int64? = step.record.metadata.generation
        step.record.status.bootstrap?.reason = ""
        step.record.status.bootstrap?.problem = ""
        step.record.status.bootstrap?.remedy = ""
        step.record.status.bootstrap?.incarnation = stored.name
        step.record.status.bootstrap?.copy = stored.copy
        step.record.status.bootstrap?.generation = generation
        step.record.status.bootstrap?.decisionTime = now.wholeSeconds
        let message: String = "restoring the latest state of \(stored.name) from \(stored.location) (\(stored.summary))"
        step.record.status.phase = .restoring
        step.record.status.conditions.set(
            Condition(.ready, .false, reason: "Restoring", message: message), at: now, generation: generation)
        step.normal("BackupsFound", message)
        if !stored.copy.isEmpty {
            step.warning(
                "RestoredFromCopy",
                "the first storage does not have the latest state, and the copy \(stored.copy) may lack the last changes"
            )
        }
        step.next = .again(after: .zero, because: "the choice is stored before the restore begins")
    }

    /// Takes a decision back that no longer fits the record, or that is too old.
    private static func review(_ cluster: EtcdCluster, now: Timestamp) -> Round {
        var step: Round = Round(cluster)
        guard let chosen = cluster.status.bootstrap else { return step }
        let named: String = cluster.metadata.annotations[EtcdCluster.bootstrapIncarnationKey] ?? chosen.incarnation
        let isOld: Bool = chosen.decisionTime.map { now - $0 > decisionAge } ?? true
        guard isOld || chosen.generation != cluster.metadata.generation || named != chosen.incarnation else {
            return step
        }
        step.record.status.bootstrap?.incarnation = ""
        step.record.status.restore = nil
        step.record.status.source = nil
        step.record.status.conditions.removeAll { $0.type == .restored }
        step.next = .again(after: .zero, because: "the storages are read again")
        return step
    }
}
