import Inspectors
package import Model

/// Decides when an inspection runs, and writes its verdict.
///
/// The step is asked up to three times in a pass: it takes the results of readings, asks for an observation if there is
/// no new one and a run is due, and judges the run.
///
/// A member that differed stays Diverged until a comparison shows that it agrees, also while the member is down or the
/// inspection is suspended.
package enum InspectionStep: TimedStage {
    package typealias Record = EtcdInspection
    package typealias Effect = InspectionEffect
    typealias Change = Step<EtcdInspection, InspectionEffect>

    /// How long members may wait for their start, as for a Pod, before that is a warning.
    private static let longestStart: Duration = .seconds(300)

    package struct Facts: Sendable {
        /// The readings whose jobs have ended, also by cancellation.
        fileprivate var ended: [DataReading.Kind] = []
        fileprivate var readings: EndedReadings = []
        /// The answer to ``InspectionEffect/takeObservation``.
        package var news: MemberNews?
        /// The answer to that effect if there is a new observation, or else to ``InspectionEffect/observe``.
        package var run: InspectionRun?

        package init(jobs: [DataReading.Kind: JobState<Never, DataReading>]) {
            for kind in DataReading.Kind.allCases {
                guard let job = jobs[kind], job.hasEnded else { continue }
                ended.append(kind)
                if case .succeeded(let reading) = job { readings.append((kind, .success(reading))) }
                if case .failed(let error) = job { readings.append((kind, .failure(error))) }
            }
        }
    }

    package static func step(
        _ inspection: EtcdInspection, _ facts: Facts, now: Timestamp
    ) -> Step<EtcdInspection, InspectionEffect> {
        var step: Change
        if let run = facts.run {
            step = judge(inspection, run, now: now)
            step.effects.append(.profileLeaks)
        } else if let news = facts.news {
            step = wait(inspection, facts.readings, news, now: now)
            if !step.endsPass { step.effects.append(.observe) }
        } else {
            step = begin(inspection, facts.readings, now: now)
            // The results of a suspended inspection stay until it is resumed.
            if !inspection.spec.suspend { step.effects = facts.ended.map(InspectionEffect.collect) + step.effects }
            // Observations that others asked for count too, so that all records show the same state.
            if !step.endsPass { step.effects.append(.takeObservation) }
        }
        step.isAskedAgain = !step.endsPass
        return step
    }

    /// Takes the results of readings and the request of a user; ends the pass if no run can follow yet.
    private static func begin(_ inspection: EtcdInspection, _ readings: EndedReadings, now: Timestamp) -> Change {
        var step = Change(inspection)
        // The label makes the inspection selectable by its cluster.
        if inspection.metadata.labels[EtcdCluster.label] != inspection.spec.clusterRef.name {
            step.record.metadata.labels[EtcdCluster.label] = inspection.spec.clusterRef.name
        }
        guard !inspection.spec.suspend else {
            keepResult(&step, at: now)
            step.next = .settled
            return step
        }
        for (kind, result) in readings {
            var failure: EvidenceFailure?
            switch result {
            case .success(.keyspace(var report)):
                report.reads = inspection.status.keyspace?.reads
                step.record.status.keyspace = report
            case .success(.writes(let report)): step.record.status.writes = report
            case .success(.differences(let differences)): step.record.status.name(differences)
            case .failure(let error): failure = EvidenceFailure(.other, "\(error)")
            }
            step.effects.append(.noteReading(kind, failure))
        }
        if let wanted = ReadingPlan.requestedReading(inspection), !readings.contains(where: { $0.kind == wanted }) {
            step.effects.append(.read(wanted))
            step.next = .again(
                after: .seconds(30), because: "data is read first; the end of the job wakes the inspection")
            return step
        }
        guard let request = inspection.metadata.annotations[EtcdInspection.requestKey] else { return step }
        if Timestamp(request) != nil, readings.contains(where: { $0.kind == .differences }) {
            // The run that was requested ended before, and waited only for this.
            step.record.metadata.annotations[EtcdInspection.requestKey] = nil
        } else if Timestamp(request).map({ $0 > now }) ?? true {
            // A new request is replaced by the time at which it was noticed, because the clock of the client may differ.
            step.record.metadata.annotations[EtcdInspection.requestKey] = now.text(fractionDigits: 9)
        }
        return step
    }

    /// Ends the pass unless a run is due.
    static func wait(
        _ inspection: EtcdInspection, _ readings: EndedReadings, _ news: MemberNews, now: Timestamp
    ) -> Change {
        var step = Change(inspection)
        SubjectChange(of: inspection, seen: news.subject)?.apply(to: &step.record, at: now)
        let isNew =
            inspection.status.observedGeneration != inspection.metadata.generation
            || readings.contains { $0.kind == .keyspace }
            || missesVersions(inspection, since: inspection.status.lastStart, news, at: now)
        let early: Timestamp? = earlyRun(of: step.record, news, at: now)
        let isUrgent: Bool = inspection.spec.type == .health ? news.isStale : early.map { $0 <= now } ?? false
        let pace = InspectionPace(inspection: step.record, doubt: news.doubt)
        if let next = pace.nextRunTime, !isDue(next, at: now, pace.period), !isNew, !isUrgent, !isRequested(inspection)
        {
            step.record.status.nextRunTime = next
            step.next = .again(after: min(next, early ?? next) - now, because: "the next run is due")
        }
        return step
    }

    /// When a run is due because of what has happened to the members; nil if it is not.
    private static func earlyRun(of inspection: EtcdInspection, _ news: MemberNews, at now: Timestamp) -> Timestamp? {
        guard inspection.spec.type != .health, let start = inspection.status.lastStart else { return nil }
        guard inspection.status.subject?.outdatedVerdict != nil else {
            return isOutdated(inspection.status, by: news.lastReturn) ? now : retryTime(whileStarting: inspection)
        }
        // A start in the future is from a changed clock.
        return SubjectChange(of: inspection, seen: news.subject)?.dueTime(afterRunAt: min(start, now))
    }

    /// When a comparison is repeated that has failed while members started; nil for any other result.
    ///
    /// A member can restart between two probes, as before a cut-over, so that no probe sees it return.
    private static func retryTime(whileStarting inspection: EtcdInspection) -> Timestamp? {
        let status: EtcdInspectionStatus = inspection.status
        guard inspection.spec.type == .consistency, status.isStarting, status.subject?.serving.isEmpty == false else {
            return nil
        }
        return status.lastRunTime.map { $0 + .seconds(5) }
    }

    /// Judges a run, and ends the pass.
    private static func judge(_ inspection: EtcdInspection, _ run: InspectionRun, now: Timestamp) -> Change {
        var step = Change(inspection)
        guard let result = InspectionResult(of: inspection, run, &step.effects, at: now) else {
            step.next =
                if case .running = run.facts {
                    .again(
                        after: (inspection.spec.timeout ?? .seconds(5)) + .seconds(1),
                        because: "the members have not answered yet; the end of the observation wakes the inspection")
                } else {
                    .again(after: .seconds(1), because: "the record of the cluster is about to change")
                }
            return step
        }
        step.record.status.lastDuration = .milliseconds((result.ended - run.began).nanoseconds / 1_000_000)
        step.record.status.connections = result.connections
        if let keyspace = result.keyspace { step.record.status.keyspace = keyspace }
        show(result.judgement, &step, at: result.ended)
        announce(since: inspection.status, of: run.cluster, &step)
        // Without a former verdict, only a problem is news to other inspections.
        if case .comparison = run.facts, step.record.status.verdict != inspection.status.lastVerdict ?? .consistent {
            step.effects.append(.wakeComparisons)
        }
        step.record.status.subject = SubjectChange.subject(seen: run.subject, after: inspection)
        let outcome = planNext(after: result, run, &step.record, at: now)
        step.next = outcome
        // The members may have changed during the run. The user who has asked for it gets its result first.
        var checked: EtcdInspection = step.record
        SubjectChange(of: checked, seen: run.news.subject)?.apply(to: &checked, at: now)
        if checked.status.subject?.outdatedVerdict != nil {
            step.next = .again(
                after: isRequested(inspection) ? .seconds(1) : .zero, because: "the members changed during the run")
            if isRequested(inspection) { return step }
        }
        step.record = checked
        return step
    }

    package static func isRequested(_ inspection: EtcdInspection) -> Bool {
        inspection.metadata.annotations[EtcdInspection.requestKey] != nil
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
        guard status.verdict == .unknown, let began = status.lastStart, let lastReturn else { return false }
        return began < lastReturn
    }

    /// Whether the members' versions have changed since a checkup began; a change in the future is from a changed clock.
    private static func missesVersions(
        _ inspection: EtcdInspection, since began: Timestamp?, _ news: MemberNews, at now: Timestamp
    ) -> Bool {
        guard inspection.spec.type == .checkup, let began, let change = news.versionChange else { return false }
        return began < change && change <= now
    }

    private static func planNext(
        after result: InspectionResult, _ run: InspectionRun, _ inspection: inout EtcdInspection, at now: Timestamp
    ) -> Outcome {
        let pace = InspectionPace(inspection: inspection, doubt: run.news.doubt)
        let next = max(pace.run(after: run.began, resumeAt: result.resumeAt, isPaused: result.isPaused), now)
        inspection.status.nextRunTime = next
        if let request = inspection.metadata.annotations[EtcdInspection.requestKey].flatMap({ Timestamp($0) }) {
            guard run.began >= request else {
                return .again(after: .zero, because: "a run was requested after the observation began")
            }
            guard !result.isReading else {
                return .again(
                    after: .seconds(30), because: "differing keys are being read; their end wakes the inspection")
            }
            inspection.metadata.annotations[EtcdInspection.requestKey] = nil
        }
        let isStale = inspection.spec.type == .health && run.news.isStale
        if isStale || missesVersions(inspection, since: run.began, run.news, at: now) {
            return .again(after: .zero, because: "the state of a member changed since the observation began")
        }
        let retry: Timestamp = retryTime(whileStarting: inspection).map { max($0, now + .seconds(1)) } ?? next
        return .again(after: min(next, retry) - now, because: "the next run is due")
    }

    /// Keeps the last result with its time: suspending an inspection neither confirms nor clears it.
    private static func keepResult(_ step: inout Change, at now: Timestamp) {
        let generation = step.record.metadata.generation
        step.record.status.nextRunTime = nil
        step.record.status.observedGeneration = generation
        let last =
            step.record.status.lastRunTime.map { "it last ran at \($0): \(step.record.status.message)" }
            ?? "it has never run"
        let condition = Condition(
            .ready, .unknown, reason: "Suspended", message: "the inspection is suspended; \(last)")
        if step.record.status.conditions[.ready]?.reason != condition.reason {
            step.normal(condition.reason, condition.message)
        }
        step.record.status.conditions.set(condition, at: now, generation: generation)
    }

    private static func show(_ found: Judgement, _ step: inout Change, at now: Timestamp) {
        let (generation, limit) = (step.record.metadata.generation, step.record.spec.historyLimit)
        var judgement = found.keepingVerdict(of: step.record.status.evidence, step.record.status.findings)
        judgement.name(step.record.status.evidence.differences)
        let wasCritical: Bool = step.record.status.findings.contains { $0.severity == .critical }
        let isCritical: Bool = judgement.findings.contains { $0.severity == .critical }
        step.record.status.verdict = judgement.verdict
        step.record.status.message = judgement.message
        step.record.status.membersStarting = judgement.isStarting ? true : nil
        step.record.status.findings = judgement.findings.continuing(step.record.status.findings, at: now)
        step.record.status.evidence = judgement.evidence
        step.record.status.checks = judgement.checks
        step.record.status.lastRunTime = now.wholeSeconds
        step.record.status.observedGeneration = generation
        step.record.status.history.record(
            judgement.verdict, judgement.message, at: now, limit: limit, hasOtherSeverity: isCritical != wasCritical)
        let status: ConditionStatus =
            switch judgement.verdict.severity {
            case nil: .true
            case .some where judgement.verdict == .unknown: .unknown
            default: .false
            }
        step.record.status.conditions.set(
            Condition(.ready, status, reason: judgement.verdict.rawValue, message: judgement.message), at: now,
            generation: generation)
    }

    /// Records a new verdict as an event.
    ///
    /// Members that start get none, until they have failed or taken too long. A planned restart is no warning.
    private static func announce(since former: EtcdInspectionStatus, of cluster: EtcdCluster?, _ step: inout Change) {
        func isExcused(_ status: EtcdInspectionStatus) -> Bool {
            guard status.isStarting, let time = status.lastRunTime else { return false }
            // A restore takes as long as its data needs, and has its own warnings.
            return cluster?.status.phase == .restoring
                || time - (status.conditions[.ready]?.lastTransitionTime ?? time) < longestStart
        }
        let status: EtcdInspectionStatus = step.record.status
        let isNew: Bool = status.verdict != former.lastVerdict || status.isStarting != former.isStarting
        guard !isExcused(status), isNew || isExcused(former) else { return }
        let reason: String = "Verdict\(status.verdict.rawValue)"
        let isPlanned: Bool =
            [.degraded, .unknown].contains(status.verdict) && status.findings.allSatisfy { $0.severity == .info }
            && status.lastRunTime.flatMap { PlannedWork(on: cluster, at: $0) } != nil
        if status.verdict.severity == nil || isPlanned {
            step.normal(reason, status.message)
        } else {
            let late: String = "the members have not started within \(longestStart.ageText)"
            step.warning(reason, status.isStarting ? late : status.message)
        }
    }
}

extension EtcdInspectionStatus {
    fileprivate var isStarting: Bool { verdict == .unknown && membersStarting == true }

    /// The verdict of the last run, also if it is outdated; nil before the first run.
    fileprivate var lastVerdict: Verdict? { lastRunTime == nil ? nil : subject?.outdatedVerdict ?? verdict }

    /// When the last run began, or up to a second earlier.
    fileprivate var lastStart: Timestamp? { lastRunTime.map { $0 - (lastDuration ?? .zero) } }

    /// Adds the names of differing keys to evidence and findings.
    fileprivate mutating func name(_ differences: [String: DataDifference]) {
        var judgement = Judgement(verdict: verdict, message: message, findings: findings, evidence: evidence)
        judgement.name(differences)
        (findings, evidence) = (judgement.findings, judgement.evidence)
    }
}
