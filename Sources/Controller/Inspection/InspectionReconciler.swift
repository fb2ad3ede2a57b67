import ControllerRuntime
import Model
import Plans

/// Runs one inspection whenever it is due, as ``InspectionStep`` decides.
struct InspectionReconciler: Reconciler {
    let reader: InspectionReader
    let executor: InspectionExecutor
    let leaks: LeakProfiler
    let events: EventRecorder

    func reconcile(_ inspection: inout EtcdInspection) async throws -> Outcome {
        let (key, now) = (inspection.clusterKey, Timestamp.now)
        let readings = await reader.endedReadings(of: inspection)
        let first = InspectionStep.begin(inspection, readings, now: now)
        if let outcome = try await executor.take(first, &inspection, events: events) { return outcome }
        let run: InspectionRun
        // Observations that others asked for count too, so that all records show the same state.
        if let seen = await reader.newRun(of: inspection, key) {
            run = seen
        } else {
            let wait = InspectionStep.wait(inspection, readings, reader.news(of: key), now: now)
            if let outcome = try await executor.take(wait, &inspection, events: events) { return outcome }
            run = await reader.observe(inspection, key, at: now)
        }
        let last = InspectionStep.step(inspection, run, now: .now)
        let outcome = try await executor.take(last, &inspection, events: events)
        leaks.note(inspection)
        return outcome ?? .settled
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
