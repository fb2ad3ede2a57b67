import Inspectors
package import Model

/// The end of a pass over a serving or following cluster: what is new, and when the next pass is due.
package enum ReportStage: ClusterStage {
    /// The shortest wait before the next pass while work is in progress.
    private static let pollInterval: Duration = .seconds(1)

    package static func step(_ cluster: EtcdCluster, _: Void, in pass: inout ClusterPass) -> Step<EtcdCluster, Never> {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        let (status, now) = (step.record.status, pass.now)
        if status.phase == .running, let operation = status.lastOperation, operation.state == "Processing",
            ["Create", "Restore", "Adopt", "Undelete", "Start"].contains(operation.type)
        {
            step.record.status.lastOperation = LastOperation(
                type: operation.type, state: "Succeeded", description: operation.description, at: now)
        }
        if step.record.spec.paused, let pause = status.conditions[.paused], pause.lastTransitionTime == now.wholeSeconds
        {
            step.normal("Paused", pause.message)
        }
        if status.phase != pass.formerPhase {
            let (phase, message) = (status.phase.rawValue, status.conditions[.ready]?.message ?? "")
            if isExpected(status, during: pass.work, pass.observed.judgement?.findings ?? []) {
                step.normal("Phase\(phase)", message)
            } else {
                step.warning("Phase\(phase)", message)
                step.record.status.lastErrors.record(RecordedError(code: phase, description: message, at: now))
            }
        }
        if let wait = pass.nextChange ?? (pass.hasNextStep ? .zero : nil) {
            step.next = .again(after: wait, because: "the members are being changed")
        } else {
            let needsLog: Bool = cluster.spec.backup?.log != nil
            let isQuiet: Bool = needsLog ? pass.showsLog && QuietLog.isSteady(cluster, at: now) : pass.isQuiet
            step.next = sooner(outcome(step.record, pass.nextBackup, now, isQuiet: isQuiet), pass.nextDrill, now)
        }
        return step
    }

    /// Whether a phase is no problem: it is good, or only the member that the controller works on is missing.
    static func isExpected(_ status: EtcdClusterStatus, during work: PlannedWork?, _ findings: [Finding] = []) -> Bool {
        guard status.phase == .degraded, let work else {
            return [.running, .standby, .creating, .restoring, .pending].contains(status.phase)
        }
        let missing = status.members.filter { $0.isVoter && $0.phase != .running }.map(\.name)
        guard missing.isEmpty else { return missing == [work.member] }
        return findings.allSatisfy { $0.severity == .info } && findings.contains { $0.members == [work.member] }
    }

    /// How long to wait before the next pass over a cluster that is not running.
    ///
    /// The wait grows with the time the cluster has been down, so that clusters that stay down cost little.
    static func retryDelay(_ cluster: EtcdCluster, _ now: Timestamp) -> Duration {
        let since = cluster.status.conditions[.ready]?.lastTransitionTime ?? now
        return min(max(pollInterval * 2, (now - since) / 10), pollInterval * 30)
    }

    /// The outcome, or an earlier one if a step of a trial restore is due before it.
    static func sooner(_ outcome: Outcome, _ nextDrill: Timestamp?, _ now: Timestamp) -> Outcome {
        guard let nextDrill, case .again(let wait, _) = outcome, nextDrill - now < wait else { return outcome }
        return .again(
            after: max(.milliseconds(100), nextDrill - now), because: "the next step of the trial restore is due")
    }

    private static func outcome(_ cluster: EtcdCluster, _ nextBackup: Timestamp?, _ now: Timestamp, isQuiet: Bool)
        -> Outcome
    {
        guard cluster.status.phase.isWhole else {
            return .again(
                after: retryDelay(cluster, now), because: "the cluster is \(cluster.status.phase.rawValue)")
        }
        // The inspection of the cluster wakes this loop after a change. The status of a quiet cluster must still be
        // recent enough for reports (`ReportBuilder`). Without a health inspection only this loop observes the members.
        var look: Duration = max(cluster.lookInterval, pollInterval * 20)
        // Processes are read only in passes.
        if isQuiet, cluster.spec.provider == .imported {
            look = max(look, min(cluster.lookInterval * 6, EtcdCluster.longestLookInterval))
        }
        let untilBackup = nextBackup.map { max(.milliseconds(100), $0 - now) } ?? look
        return .again(after: min(look, untilBackup), because: "the next observation or backup is due")
    }
}
