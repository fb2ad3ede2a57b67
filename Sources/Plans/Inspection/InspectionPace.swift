package import Inspectors
package import Model

/// Decides when an inspection runs next.
///
/// A comparison comes sooner after a doubt from the health probes. Such a run is cheap: `ComparisonRun`
/// decides what it may cost the members.
///
/// Doubts are: a member restarts, stops serving, joins or leaves; two probes in a row find that a member lags or has
/// another revision at the same raft index; the last verdict was not Consistent. With an interval above 10 minutes,
/// they do not bring a run forward.
///
/// Each run can be a tenth of the interval late. Snapshots are due after a day at the latest, or after one interval.
///
/// After a warning that often passes by itself, the checkup runs every minute for up to 10 minutes. So it does as long as
/// a finding is critical that one run can end, such as an expired certificate, because its owner is at work on it.
///
/// A start of the controller reuses the last comparison, and spreads overdue ones over 10 minutes, but compares members
/// that have restarted since.
package struct InspectionPace {
    /// The shortest interval for a cluster of which no member answers.
    ///
    /// Its return is noticed after this interval and one timeout at the latest.
    static let silent = Duration.seconds(30)
    /// The longest wait for a run that should come soon: most checks could not judge, as while members are changed, or
    /// the members are not known to agree.
    static let soon = Duration.seconds(60)
    /// A first run that begins so long after the creation of its inspection has waited in a queue.
    private static let firstWait: Duration = .seconds(20)
    /// The default interval of comparisons.
    private static let standard: Duration = InspectionSwitches()[.consistency].interval ?? .zero

    let inspection: EtcdInspection
    /// Since when the last comparison of the members is in doubt; nil if it is not.
    let doubt: Timestamp?

    package init(inspection: EtcdInspection, doubt: Timestamp?) { (self.inspection, self.doubt) = (inspection, doubt) }

    /// The interval that the spec asks for.
    var interval: Duration { inspection.spec.interval ?? .seconds(60) }

    /// Whether the members are not known to agree.
    private var isOpen: Bool {
        inspection.spec.type == .consistency && (doubt != nil || inspection.status.verdict != .consistent)
    }

    /// Whether a checkup has a finding that may be over already.
    private var awaitsEnd: Bool {
        guard let last = inspection.status.lastRunTime, inspection.spec.type == .checkup else { return false }
        return inspection.status.findings.contains { finding in
            let isRecent: Bool = last - (finding.since ?? last) < Self.standard
            let mayPass: Bool = CheckCatalogue.passing.contains(finding.code) && finding.severity > .info && isRecent
            let isSteady: Bool = CheckCatalogue.check(named: finding.check)?.isSteady ?? false
            return mayPass || finding.severity == .critical && isSteady
        }
    }

    /// Whether runs come sooner than the interval.
    ///
    /// An interval above the default is kept, because the user wants few hashes.
    private var isHastened: Bool {
        (isOpen || awaitsEnd) && interval > Self.soon && interval <= Self.standard
    }

    /// The time from the start of one run to the start of the next.
    ///
    /// An observation of members that do not answer always takes the full timeout, so it runs less often.
    package var period: Duration {
        if isHastened { return Self.soon }
        let evidence = inspection.status.evidence
        let isSilent = !evidence.isEmpty && evidence.allSatisfy { $0.verdict == .unreachable }
        return isSilent ? max(interval, Self.silent) : interval
    }

    /// When the next run is due; within a minute if a doubt arose since the last run.
    ///
    /// The run then comes a whole number of minutes after the last one. So the clusters of a fleet are not all compared
    /// at once after a restart of the controller.
    package var nextRunTime: Timestamp? {
        let status = inspection.status
        guard isHastened, let doubt, let last = status.lastRunTime, let planned = status.nextRunTime else {
            return status.nextRunTime
        }
        let spread = last + Self.soon * max(1, Int(((doubt - last) / Self.soon).rounded(.up)))
        return planned < doubt ? spread : min(planned, spread)
    }

    /// When the run after a finished one is due.
    ///
    /// - Parameters:
    ///   - began: When the finished run began.
    ///   - resumeAt: When a comparison that had to wait for its turn can follow; nil if none waits.
    ///   - isPaused: Whether most checks could not judge.
    /// - Returns: The time, which may have passed.
    package func run(after began: Timestamp, resumeAt: Timestamp?, isPaused: Bool) -> Timestamp {
        let earliest = began + min(period, Self.soon)
        let early: Timestamp? = resumeAt ?? (isLate(began) ? slot(from: earliest) : nil)
        return isPaused ? earliest : max(min(began + period, early ?? began + period), earliest)
    }

    /// What an inspection asks of its next comparison.
    package static func order(for inspection: EtcdInspection) -> ComparisonOrder {
        let pace: InspectionPace = InspectionPace(inspection: inspection, doubt: nil)
        var order: ComparisonOrder = ComparisonOrder(
            isRequested: InspectionStep.isRequested(inspection), interval: pace.interval)
        order.isEarly = pace.isAtSlot
        order.recorded = inspection.status.evidence
        return order
    }

    /// Whether the planned run was brought forward to the slot of the inspection.
    var isAtSlot: Bool { inspection.status.nextRunTime.map { slot(from: $0) == $0 } ?? false }

    /// Whether a run began later than the jitter of the loop explains.
    private func isLate(_ began: Timestamp) -> Bool {
        if let planned = inspection.status.nextRunTime { return began - planned > period / 8 }
        return inspection.metadata.creationTimestamp.map { began - $0 > Self.firstWait } ?? false
    }

    /// The inspection's own moment of each period, which the run after a late one takes; nil if it has none.
    ///
    /// Runs that have waited together would be due together, and wait, in every period. The moment is fixed, so that a
    /// controller that is always late gets no additional runs.
    private func slot(from earliest: Timestamp) -> Timestamp? {
        guard inspection.spec.type != .health, period > Self.soon, period <= Self.standard else { return nil }
        let length: Int64 = period.components.seconds
        let offset: Int64 = Int64(StableHash.share(of: inspection.metadata.uid) * Double(length))
        let slot: Timestamp = Timestamp(secondsSinceEpoch: earliest.secondsSinceEpoch / length * length + offset)
        return slot < earliest ? slot + .seconds(length) : slot
    }

    /// Whether members are asked for more after this health probe.
    ///
    /// A member that refuses access may show a checkup why, such as an expired certificate.
    package static func isWorthAsking(_ health: HealthObservation, for type: InspectionType) -> Bool {
        health.members.contains {
            $0.status.answer != nil || type == .checkup && $0.status.failure?.failureClass == .refused
        }
    }
}
