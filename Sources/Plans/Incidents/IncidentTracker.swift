import Inspectors
package import Model

/// Finds the beginning, the worst state and the end of each problem, for the journal and the controller's log.
///
/// Each written status of a cluster decides its outages, and the report decides all other problems. A problem whose
/// state is unknown stays open.
package struct IncidentTracker: Sendable {
    package enum Change: Sendable, Equatable {
        case began
        /// The severity or the members have changed, or declared work no longer explains the problem.
        case changed
        case ended
        /// The problem can no longer be seen, for this reason.
        case closed(String)
    }

    package struct Line: Sendable, Equatable {
        package let change: Change
        package let problem: Problem
    }

    package struct News: Sendable {
        package var writes: [JournalWrite] = []
        package var lines: [Line] = []
    }

    private struct Subject: Sendable {
        var open: [Problem.ID: OpenIncident] = [:]
        /// When each problem last ended; the next one cannot begin earlier.
        var ends: [Problem.ID: Timestamp] = [:]
        /// When the last outage without an alarm ended.
        var silenceEnd: Timestamp?
        /// When another problem or planned work last explained each problem.
        var hidden: [Problem.ID: Timestamp] = [:]
        var cures: Cures = Cures()
        /// The last known leader.
        var leader: String = ""
        /// The member that stopped serving while it was the leader, until it serves again.
        var lostLeader: String?

        /// Notes that an outage was observed after a gap; a cluster that was degraded before has not recovered then.
        mutating func confirm(_ outage: Problem.ID) {
            var degraded: Problem.ID = outage
            degraded.code = .clusterDegraded
            open[outage]?.unwatchedSince = nil
            if !Outage.alarms.contains(outage.code) { open[degraded]?.unwatchedSince = nil }
        }

        mutating func noteLeader(in status: EtcdClusterStatus) {
            func isDown(_ name: String) -> Bool { status.members.contains { $0.name == name && $0.phase != .running } }
            lostLeader = [lostLeader, leader].compactMap(\.self).first(where: isDown)
            leader = status.leader.isEmpty ? leader : status.leader
        }
    }

    /// How long after a gap old results are no problem, because the first observations are still to come.
    private static let warmUp: Duration = .seconds(45)
    private static let ofOldResults: Set<FindingCode> = [
        .statusStale, .inspectionStale, .gatewayUnknown, .storageNotChecked,
    ]

    /// The end of an accepted incident whose problem remains; the log shows only the new beginning.
    private static let lapse: String = "it counts again"

    private var subjects: [JournalSubject: Subject] = [:]
    /// When the present time of watching began.
    private var start: Timestamp
    /// Until when earlier controllers have watched; they have recorded what began before.
    private let lastWatched: Timestamp?
    private var news: News = News()

    /// Continues the open incidents of the journal, whose last watched time ends at `lastWatched`.
    package init(open: [JournalSubject: [Incident]], lastWatched: Timestamp?, at now: Timestamp) {
        start = now
        self.lastWatched = lastWatched
        for (subject, incidents) in open {
            for stored in incidents {
                let resumed: OpenIncident = OpenIncident(stored, of: subject, unwatchedSince: lastWatched ?? now)
                let id: Problem.ID = resumed.problem.id
                // If the end of an earlier incident could not be stored, nothing else would close it.
                if var earlier = subjects[subject]?.open[id]?.incident {
                    earlier.end = max(earlier.start, stored.start)
                    write(earlier, of: id)
                }
                subjects[subject, default: Subject()].open[id] = resumed
            }
        }
    }

    /// The news since the last call.
    package mutating func takeNews() -> News {
        defer { news = News() }
        return news
    }

    /// Notes a time in which the controller did not run.
    package mutating func note(gap: TimeSpan) {
        start = gap.end
        for (name, subject) in subjects {
            for (id, open) in subject.open where open.unwatchedSince == nil {
                subjects[name]?.open[id]?.unwatchedSince = gap.start
            }
        }
    }

    /// Forgets a deleted cluster; the store ends its incidents with the deletion.
    package mutating func remove(_ name: JournalSubject) {
        guard let subject = subjects.removeValue(forKey: name) else { return }
        news.lines += subject.open.values.map { Line(change: .closed(FleetInventory.deletion), problem: $0.problem) }
    }

    // MARK: Outages

    /// Takes a written status of a cluster; `migrations` are needed only if it has an alarm.
    package mutating func observe(_ cluster: EtcdCluster, _ migrations: [EtcdMigration], at now: Timestamp) {
        let name: JournalSubject = JournalSubject(namespace: cluster.metadata.namespace, name: cluster.metadata.name)
        var subject: Subject = subjects[name] ?? Subject()
        defer { subjects[name] = subject }
        subject.cures.note(cluster, at: now)
        if cluster.status.members.count > 1 { subject.noteLeader(in: cluster.status) }
        let former: [Problem.ID] = subject.open.filter(\.value.isOutage).map(\.key)
        if cluster.status.phase.isAtRest {
            let reason: String = "the cluster was \(cluster.status.phase == .retired ? "retired" : "hibernated")"
            for id in former { end(id, in: &subject, at: now, because: reason) }
            return
        }
        guard let outages = Outage.all(of: cluster, migrations, at: now) else { return }
        // The restore of a recovery continues the loss of the quorum.
        let isRestoring: Bool = outages.first?.code == .clusterRestoring
        if isRestoring, let lost = former.first(where: { $0.code == .clusterQuorumLost }) {
            return subject.confirm(lost)
        }
        // No member is observed during a restore, and none ends without the controller.
        let seen: Timestamp = isRestoring ? now : min(cluster.status.observedTime ?? now, now)
        // The controller sees the end of a process without a new observation.
        let turn: Timestamp = min(max(seen, cluster.status.conditions[.available]?.lastTransitionTime ?? seen), now)
        let isUnknown: Bool = outages.contains { $0.impact == .unknown }
        for id in former where !outages.contains(where: { $0.code == id.code }) {
            let isAlarm: Bool = Outage.alarms.contains(id.code)
            let next: Outage? = isAlarm ? nil : outages.first { !Outage.alarms.contains($0.code) }
            let reason: String? = next.map { isUnknown ? "its state became unknown" : "it became \($0.code.rawValue)" }
            end(id, in: &subject, at: isAlarm ? seen : turn, because: reason)
            if !isAlarm { subject.silenceEnd = turn }
        }
        for outage in outages {
            let id: Problem.ID = Problem.ID(namespace: name.namespace, cluster: name.name, code: outage.code)
            let since: Timestamp =
                Outage.alarms.contains(outage.code)
                ? outage.since : max(outage.since, subject.silenceEnd ?? outage.since)
            let finding: Finding = Finding(
                outage.code, outage.severity, members: outage.members, outage.message, remedy: Remedy(), since: since)
            if subject.open[id]?.isOutage == false { end(id, in: &subject, at: turn, because: nil) }
            take(Problem(id: id, finding: finding, work: outage.work), outage.impact, in: &subject, at: now)
            if seen >= start.wholeSeconds { subject.confirm(id) }
        }
    }

    /// The clusters with an outage that was not observed since a gap.
    package var unconfirmed: [JournalSubject] {
        subjects.compactMap { name, subject in
            subject.open.values.contains { $0.isOutage && $0.unwatchedSince != nil } ? name : nil
        }
    }

    /// Takes a status that may not be written: an outage that continues after a gap is no news to the store.
    package mutating func confirm(_ cluster: EtcdCluster, at now: Timestamp) {
        let outages: [Outage] = Outage.all(of: cluster, [], at: now) ?? []
        if outages.first?.code == .clusterRestoring { return observe(cluster, [], at: now) }
        guard let seen = cluster.status.observedTime, seen >= start.wholeSeconds else { return }
        for outage in outages {
            let id: Problem.ID = Problem.ID(
                namespace: cluster.metadata.namespace, cluster: cluster.metadata.name, code: outage.code)
            subjects[id.subject]?.confirm(id)
        }
    }

    // MARK: Problems of the report

    /// Takes the problems of those clusters, and of the controller, for which `includes` is true.
    package mutating func take(_ fleet: FleetProblems, where includes: (JournalSubject) -> Bool = { _ in true }) {
        let count: Int = news.lines.count
        let problems: [JournalSubject: [Problem]] = Dictionary(grouping: fleet.problems, by: \.id.subject)
        let explained: [JournalSubject: [Problem.ID]] = Dictionary(grouping: fleet.explained, by: \.subject)
        let accepted: [Problem.ID: Problem] = Dictionary(fleet.accepted.map { ($0.id, $0) }) { first, _ in first }
        let withOpen: [JournalSubject] = subjects.compactMap { $0.value.open.isEmpty ? nil : $0.key }
        for name in Set(withOpen).union(problems.keys).union(explained.keys) where includes(name) {
            var subject: Subject = subjects[name] ?? Subject()
            var present: [Problem] = (problems[name] ?? []).filter { !Outage.reported.contains($0.id.code) }
            // While the controller is behind, the report has one finding for all, but each cluster is unknown.
            if let id = explained[name]?.first(where: { $0.code == .statusStale }) {
                let message: String = "the members were not observed in time"
                present.append(Problem(id: id, finding: Finding(id.code, .info, message, remedy: Remedy())))
            }
            for problem in present { take(problem, of: fleet, in: &subject) }
            for id in explained[name] ?? [] { subject.hidden[id] = fleet.time }
            let remaining: Set<Problem.ID> = Set(present.map(\.id)).union(explained[name] ?? [])
            for (id, open) in subject.open where !open.isOutage && !remaining.contains(id) {
                if let reason = fleet.inventory?.closure(of: NotifierAlert(open.problem, at: fleet.time)) {
                    end(id, in: &subject, at: fleet.time, because: reason)
                } else if let problem = accepted[id] {
                    accept(problem, in: &subject, at: fleet.time)
                } else if !mayRemain(id, of: fleet, in: subject) {
                    end(id, in: &subject, at: fleet.time, because: nil)
                }
            }
            subjects[name] = subject
        }
        // A problem that counts again begins after its acceptance.
        for id in accepted.keys where includes(id.subject) {
            subjects[id.subject, default: Subject()].ends[id] = fleet.time
        }
        news.lines[count...].sort { left, right in
            (right.problem.finding.severity, left.problem.id.cluster)
                < (left.problem.finding.severity, right.problem.id.cluster)
        }
    }

    /// Continues the incident of an accepted problem as information, because the problem still exists.
    private mutating func accept(_ problem: Problem, in subject: inout Subject, at now: Timestamp) {
        let id: Problem.ID = problem.id
        subject.open[id]?.unwatchedSince = nil
        guard let open = subject.open[id] else { return }
        // As information, a restart is only a moment.
        guard id.code != .memberRestarted else { return end(id, in: &subject, at: now, because: "it was accepted") }
        if open.incident.severity > .info {
            end(id, in: &subject, at: now, because: "it was accepted")
            var rest: Problem = problem
            rest.finding.severity = .info
            rest.finding.message = "accepted, but not resolved: \(problem.finding.message)"
            rest.inspection = open.problem.inspection
            let lasting: OpenIncident = OpenIncident(rest, impact: .serving, start: now, at: now)
            subject.open[id] = lasting
            write(lasting.incident, of: id)
        }
        subject.open[id]?.isAccepted = true
    }

    /// Whether a problem that the report lacks may still exist.
    private func mayRemain(_ id: Problem.ID, of fleet: FleetProblems, in subject: Subject) -> Bool {
        if id.code == .statusStale { return false }
        if id.cluster.isEmpty, subject.open[id]?.unwatchedSince != nil, fleet.time - start < Self.warmUp { return true }
        // Many findings are made only for a cluster that serves.
        let isSilent: Bool = subject.open.values.contains { $0.isOutage && !Outage.alarms.contains($0.incident.code) }
        if isSilent, id.object.isEmpty { return true }
        let isOfReport: Bool = subject.open[id]?.problem.inspection.isEmpty == true && id.object.isEmpty
        return fleet.isUncertain(id) && !(isOfReport && fleet.standings[id.subject]?.isObservedAlone == true)
    }

    private mutating func take(_ reported: Problem, of fleet: FleetProblems, in subject: inout Subject) {
        var problem: Problem = reported
        let id: Problem.ID = problem.id
        if problem.work != nil { subject.hidden[id] = fleet.time }
        guard !problem.finding.isUnconfirmed, subject.open[id]?.isOutage != true else { return }
        // Inspections run at different times, so a symptom is often still listed after the end of its cause.
        if problem.work == nil, let run = problem.runTime, let hidden = subject.hidden[id], run <= hidden { return }
        if subject.open[id]?.isAccepted == true { end(id, in: &subject, at: fleet.time, because: Self.lapse) }
        if subject.open[id] == nil {
            if Self.ofOldResults.contains(id.code), fleet.time - start < Self.warmUp { return }
            // An alarm alone makes a cluster degraded.
            let hasOutage: Bool = subject.open.values.contains(where: \.isOutage)
            if id.code == .clusterDegraded, problem.finding.members.isEmpty, hasOutage { return }
        }
        if id.code == .statusStale {
            problem.finding.since = max(fleet.standings[id.subject]?.observedTime ?? start, start)
        }
        // The finding waits some intervals, but the log has stored nothing since its last changes.
        if id.code == .logBehind, let loss = fleet.standings[id.subject]?.loss, loss.source == .changeLog,
            let kept = loss.keptUntil
        {
            problem.finding.since = min(kept, reported.finding.since ?? kept)
        }
        if subject.open[id]?.isFollowed(by: problem) == true {
            end(id, in: &subject, at: fleet.time, because: nil)
            subject.ends[id] = nil
        }
        take(problem, id.code == .statusStale ? .unknown : .serving, in: &subject, at: fleet.time)
        if !fleet.isUncertain(id) || id.code == .statusStale { subject.open[id]?.unwatchedSince = nil }
    }

    // MARK: One incident

    private mutating func take(
        _ seen: Problem, _ impact: Incident.Impact, in subject: inout Subject, at now: Timestamp
    ) {
        var problem: Problem = seen
        let id: Problem.ID = problem.id
        if let leader = subject.lostLeader, problem.work == nil, problem.finding.members.contains(leader),
            [.clusterDegraded, .clusterQuorumLost, .readsTimeOut].contains(id.code)
        {
            problem.finding.message += "; \(leader) was the leader"
        }
        if var open = subject.open[id] {
            let before: Incident = open.incident
            if open.take(problem, at: now) { news.lines.append(Line(change: .changed, problem: open.problem)) }
            if open.incident != before, !open.isMomentary { write(open.incident, of: id) }
            subject.open[id] = open
            return
        }
        let since: Timestamp = min(problem.finding.since ?? now, now)
        var open: OpenIncident = OpenIncident(problem, impact: impact, start: since, at: now)
        // The journal ignores a moment that it has already.
        if !open.isMomentary, let earliest = subject.ends[id] ?? lastWatched, earliest > since {
            open = OpenIncident(problem, impact: impact, start: min(earliest, now), at: now)
        }
        subject.open[id] = open
        var incident: Incident = open.incident
        if open.isMomentary { incident.end = incident.start }
        write(incident, of: id)
        news.lines.append(Line(change: .began, problem: open.problem))
    }

    /// Ends an incident; `reason` says why its problem can no longer be seen, and is nil if the problem is over.
    private mutating func end(_ id: Problem.ID, in subject: inout Subject, at time: Timestamp, because reason: String?)
    {
        guard let open = subject.open.removeValue(forKey: id) else { return }
        if reason != Self.lapse {
            news.lines.append(Line(change: reason.map(Change.closed) ?? .ended, problem: open.problem))
        }
        guard !open.isMomentary, reason != FleetInventory.deletion else { return }
        var incident: Incident = open.incident
        incident.end = max(incident.start, min(time, open.unwatchedSince ?? time).wholeSeconds)
        let isUnseen: Bool = open.unwatchedSince.map { $0 < time } ?? false
        incident.endedBy =
            reason
            ?? (isUnseen ? "it ended while no controller watched" : subject.cures.cause(ofEnd: incident, at: time))
        subject.ends[id] = time
        write(incident, of: id)
    }

    private mutating func write(_ incident: Incident, of id: Problem.ID) {
        var stored: Incident = incident
        // A message can quote a URL or a line of etcd's log, and the history outlives both.
        stored.message = Redaction.text(incident.message)
        news.writes.append(JournalWrite(id.subject, .incident(stored)))
    }
}

extension Problem.ID {
    fileprivate var subject: JournalSubject { JournalSubject(namespace: namespace, name: cluster) }
}
