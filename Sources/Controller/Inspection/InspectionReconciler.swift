import ControllerRuntime
import Inspectors
import Model
import Observers
import Plans
import Store

/// Runs one inspection whenever it is due, as ``InspectionStep`` decides.
struct InspectionReconciler: StageReconciler {
    typealias Decider = InspectionStep
    typealias Object = EtcdInspection

    let observer: InspectionObserver
    let observations: ObservationBoard
    let boards: ReadingBoards
    let origins: BackupOrigins
    /// The directory for snapshots while they are read.
    let scratch: String
    let leaks: LeakProfiler
    let probes: QuietProbes
    let wakeups: Wakeups
    let events: EventRecorder

    func reconcile(_ inspection: inout EtcdInspection) async throws -> Outcome {
        let probed: RecordID? = probes.end(for: inspection)
        let outcome: Outcome = try await runStage(&inspection)
        if case .again(let wait, _) = outcome, await probes.begin(after: inspection, in: wait, access: observer.access)
        {
            return .again(after: probes.ages.health / 3, because: "probes that find nothing new need no pass")
        }
        // The cluster may have planned its next pass for later, because the probes kept its status current.
        if let probed { wakeups.wake(probed) }
        return outcome
    }

    func routineAge(of inspection: EtcdInspection) -> Duration? {
        inspection.spec.type == .health ? probes.ages.health : nil
    }

    func facts(of inspection: EtcdInspection, in _: Timestamp) async -> InspectionStep.Facts {
        var jobs: [DataReading.Kind: JobState<Never, DataReading>] = [:]
        for kind in DataReading.Kind.allCases where kind.inspection == inspection.spec.type {
            jobs[kind] = await boards[kind].peek(kind.rawValue, for: inspection)
        }
        return InspectionStep.Facts(jobs: jobs)
    }

    func perform(
        _ effect: InspectionEffect, for inspection: EtcdInspection, noting facts: inout InspectionStep.Facts
    ) async {
        switch effect {
        case .collect(let kind): _ = await boards[kind].collect(kind.rawValue, for: inspection)
        case .takeObservation:
            facts.run = await observer.takeRun(of: inspection)
            facts.news = observations.news(of: inspection.clusterKey)
        case .observe: facts.run = await observer.observe(inspection, at: .now)
        case .profileLeaks: leaks.note(inspection)
        case .noteReading(let kind, let failure): observations.noteReading(failure, of: kind, at: inspection.clusterKey)
        case .read(let kind): await start(kind, for: inspection, nil)
        case .readIfFree(let kind, let backups):
            // The others follow with their next run, so that the databases of a large fleet are not read all at once,
            // and a user's request does not wait for hundreds of watches.
            let counts = await boards[kind].counts
            if kind == .keyspace ? counts == (0, 0) : counts.waiting == 0 {
                await start(kind, for: inspection, backups)
            }
        case .forgetBackupEvidence: observer.witness.forget(inspection.clusterKey)
        case .wakeComparisons: await observer.probes.wakeInspections(of: inspection.clusterKey, type: .consistency)
        case .compareKeys(let pairs, let cluster):
            await boards.snapshots.start(
                KeyComparisonJob(cluster: cluster, pairs: pairs, origins: origins, scratch: scratch), for: inspection)
        case .remember(let memory): observations.put(memory, for: inspection.metadata.uid, at: inspection.clusterKey)
        }
    }

    private func start(_ kind: DataReading.Kind, for inspection: EtcdInspection, _ backups: [EtcdBackup]?) async {
        let job = CheckupReading(
            kind: kind, inspection: inspection, backups: backups ?? [], origins: origins, scratch: scratch)
        await boards[kind].start(job, for: inspection)
    }

    /// Whether a run had the same result as the run before it, except for figures.
    func isRoutine(_ inspection: EtcdInspection, since base: EtcdInspection) -> Bool {
        Self.isRoutine(inspection.status, since: base.status)
    }

    static func isRoutine(_ status: EtcdInspectionStatus, since old: EtcdInspectionStatus) -> Bool {
        var quiet = status
        Routine.keep(old.lastRunTime, in: &quiet.lastRunTime)
        Routine.keep(old.nextRunTime, in: &quiet.nextRunTime)
        Routine.keep(old.lastDuration, in: &quiet.lastDuration)
        Routine.keep(wordingOf: old.message, in: &quiet.message)
        guard quiet.findings.count == old.findings.count, quiet.evidence.count == old.evidence.count,
            quiet.history.count == old.history.count
        else { return false }
        for (index, before) in old.findings.enumerated() {
            Routine.keep(wordingOf: before.message, in: &quiet.findings[index].message)
            Routine.keep(wordingOf: before.remedy, in: &quiet.findings[index].remedy)
        }
        for (index, before) in old.evidence.enumerated() {
            Routine.keep(wordingOf: before.message, in: &quiet.evidence[index].message)
            if quiet.evidence[index].figures.keys == before.figures.keys {
                quiet.evidence[index].figures = before.figures
            }
        }
        for (index, before) in old.checks.enumerated() where quiet.checks.count == old.checks.count {
            Routine.keep(wordingOf: before.message, in: &quiet.checks[index].message)
        }
        // The numbers of connections change all the time; why they are unknown is news.
        if quiet.connections.map({ [$0.member, $0.message] }) == old.connections.map({ [$0.member, $0.message] }) {
            quiet.connections = old.connections
        }
        // Older entries do not change.
        if let newest = old.history.first, newest.since == quiet.history[0].since {
            quiet.history[0].until = newest.until
            quiet.history[0].runs = newest.runs
            Routine.keep(wordingOf: newest.message, in: &quiet.history[0].message)
        }
        Routine.keep(wordingOf: old.conditions, in: &quiet.conditions)
        return quiet == old
    }
}

extension EtcdInspection {
    /// The name under which the observations of its cluster are kept.
    var clusterKey: String { "\(metadata.namespace)/\(spec.clusterRef.name)" }
}
