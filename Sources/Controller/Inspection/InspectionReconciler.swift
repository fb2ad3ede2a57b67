public import ControllerRuntime
import Inspectors
public import Model
import Observers
import Plans
import Store
import Telemetry

/// Runs one inspection whenever it is due: observes the cluster, judges the evidence and writes the verdict.
public struct InspectionReconciler: Reconciler {
    let services: ControllerServices

    /// Creates the reconciler.
    public init(services: ControllerServices) {
        self.services = services
    }

    /// Brings the inspection's status up to date if it is due.
    public func reconcile(_ inspection: inout EtcdInspection) async throws -> Outcome {
        // The label makes the inspection selectable by its cluster.
        inspection.metadata.labels[ControllerServices.clusterLabel] = inspection.spec.clusterRef.name
        guard !inspection.spec.suspend else {
            keepResult(of: &inspection)
            return .settled
        }
        let key = "\(inspection.metadata.namespace)/\(inspection.spec.clusterRef.name)"
        let now = Timestamp.now
        let readings = await takeReadings(for: &inspection, key)
        if let wanted = Self.requestedReading(inspection), !readings.contains(wanted) {
            await start(wanted, for: inspection)
            return .again(after: .seconds(30), because: "data is read first; the end of the job wakes the inspection")
        }
        if readings.contains(.differences), Self.hasWaitingRequest(inspection) {
            // The run that was requested ended before, and waited only for this.
            inspection.metadata.annotations[EtcdInspection.requestKey] = nil
        }
        let isRequested = noteRequest(in: &inspection, at: now)
        // Observations that others asked for count too, so that all records show the same state.
        if let result = await newResult(for: inspection, key) { return conclude(&inspection, result, key) }
        let isNew =
            inspection.status.observedGeneration != inspection.metadata.generation
            || readings.contains(.keyspace)
        let isUrgent =
            inspection.spec.type == .health
            ? services.observations.isStale(key)
            : Self.isOutdated(inspection.status, by: services.observations.lastReturn(of: key))
        let pace = pace(of: inspection, key)
        if let next = pace.nextRunTime, !Self.isDue(next, at: now, pace.period), !isNew, !isUrgent, !isRequested {
            inspection.status.nextRunTime = next
            return .again(after: next - now, because: "the next run is due")
        }
        switch await observe(inspection, key) {
        case .impossible(let judgement):
            return conclude(&inspection, JudgedObservation(judgement: judgement, began: now, ended: now), key)
        case .finished:
            guard let result = await newResult(for: inspection, key) else {
                return .again(after: .seconds(1), because: "the observation belongs to a deleted cluster")
            }
            return conclude(&inspection, result, key)
        case .running:
            return .again(
                after: (inspection.spec.timeout ?? .seconds(5)) + .seconds(1),
                because: "the members have not answered yet; the end of the observation wakes the inspection")
        }
    }

    /// Replaces a new request by the time at which it was noticed, because the clock of the client may differ.
    ///
    /// - Returns: Whether a run is requested.
    private func noteRequest(in inspection: inout EtcdInspection, at now: Timestamp) -> Bool {
        guard let request = inspection.metadata.annotations[EtcdInspection.requestKey] else { return false }
        if Timestamp(request).map({ $0 > now }) ?? true {
            inspection.metadata.annotations[EtcdInspection.requestKey] = now.text(fractionDigits: 9)
        }
        return true
    }

    /// Whether a requested run has been noticed.
    private static func hasWaitingRequest(_ inspection: EtcdInspection) -> Bool {
        inspection.metadata.annotations[EtcdInspection.requestKey].map { Timestamp($0) != nil } ?? false
    }

    /// Whether the next run may begin.
    ///
    /// The loop varies every wait by up to a tenth, and a pass that is early by that much is not delayed again. A time
    /// that is further away than one interval comes from a changed clock or interval.
    static func isDue(_ next: Timestamp, at now: Timestamp, _ pace: Duration) -> Bool {
        next - now <= pace / 8 || next - now > pace
    }

    /// Whether a member serves since `lastReturn` that an unknown comparison may have lacked.
    static func isOutdated(_ status: EtcdInspectionStatus, by lastReturn: Timestamp?) -> Bool {
        guard status.verdict == .unknown, let ended = status.lastRunTime, let lastReturn else { return false }
        return ended - (status.lastDuration ?? .zero) < lastReturn
    }

    /// The pace of an inspection of the cluster with this key.
    func pace(of inspection: EtcdInspection, _ key: String) -> InspectionPace {
        InspectionPace(inspection: inspection, doubt: services.observations.doubt(about: key))
    }

    private func conclude(_ inspection: inout EtcdInspection, _ result: JudgedObservation, _ key: String) -> Outcome {
        inspection.status.lastDuration = .milliseconds((result.ended - result.began).nanoseconds / 1_000_000)
        conclude(&inspection, result.judgement, result.ended)
        let now = Timestamp.now
        let pace = pace(of: inspection, key)
        let next = max(pace.run(after: result.began, comparedAt: result.comparedAt, isPaused: result.isPaused), now)
        inspection.status.nextRunTime = next
        if let request = inspection.metadata.annotations[EtcdInspection.requestKey].flatMap({ Timestamp($0) }) {
            guard result.began >= request else {
                return .again(after: .zero, because: "a run was requested after the observation began")
            }
            guard !result.isReading else {
                return .again(
                    after: .seconds(30), because: "differing keys are being read; their end wakes the inspection")
            }
            inspection.metadata.annotations[EtcdInspection.requestKey] = nil
        }
        if inspection.spec.type == .health, services.observations.isStale(key) {
            return .again(after: .zero, because: "the state of a member changed since the observation began")
        }
        return .again(after: next - now, because: "the next run is due")
    }

    /// Keeps the last result with its time: suspending an inspection neither confirms nor clears it.
    private func keepResult(of inspection: inout EtcdInspection) {
        inspection.status.nextRunTime = nil
        inspection.status.observedGeneration = inspection.metadata.generation
        let last =
            inspection.status.lastRunTime.map { "it last ran at \($0): \(inspection.status.message)" }
            ?? "it has never run"
        let condition = Condition(
            .ready, .unknown, reason: "Suspended", message: "the inspection is suspended; \(last)")
        if inspection.status.conditions[.ready]?.reason != condition.reason {
            services.events.normal(inspection, condition.reason, condition.message)
        }
        inspection.status.conditions.set(condition, at: .now, generation: inspection.metadata.generation)
    }

    private func conclude(_ inspection: inout EtcdInspection, _ found: Judgement, _ now: Timestamp) {
        var judgement = found.keepingAccusations(of: inspection.status.evidence, inspection.status.findings)
        judgement.name(inspection.status.evidence.differences)
        let before = inspection.status.verdict
        let isFirst = inspection.status.lastRunTime == nil
        inspection.status.verdict = judgement.verdict
        inspection.status.message = judgement.message
        inspection.status.findings = judgement.findings.continuing(inspection.status.findings, at: now)
        inspection.status.evidence = judgement.evidence
        inspection.status.checks = judgement.checks
        inspection.status.lastRunTime = now.wholeSeconds
        inspection.status.observedGeneration = inspection.metadata.generation
        inspection.status.history.record(
            judgement.verdict, judgement.message, at: now, limit: inspection.spec.historyLimit)
        let status: ConditionStatus =
            switch judgement.verdict.severity {
            case nil: .true
            case .some where judgement.verdict == .unknown: .unknown
            default: .false
            }
        inspection.status.conditions.set(
            Condition(.ready, status, reason: judgement.verdict.rawValue, message: judgement.message), at: now,
            generation: inspection.metadata.generation)
        guard judgement.verdict != before || (isFirst && judgement.verdict.severity != nil) else { return }
        let reason = "Verdict\(judgement.verdict.rawValue)"
        if judgement.verdict.severity == nil {
            services.events.normal(inspection, reason, judgement.message)
        } else {
            services.events.warning(inspection, reason, judgement.message)
        }
    }
}
