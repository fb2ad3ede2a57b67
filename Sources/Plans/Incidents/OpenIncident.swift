import Inspectors
import Model

/// An incident that has not ended, with what its last sighting showed.
struct OpenIncident: Sendable {
    /// How long a problem may outlast the planned work that caused it.
    private static let aftermath: Duration = .seconds(15)

    /// The incident with its worst state.
    private(set) var incident: Incident
    /// The problem as it was last seen.
    private(set) var problem: Problem
    /// When watching stopped, if the problem was not seen since then.
    var unwatchedSince: Timestamp?
    /// Whether the spec accepted the problem when it was last seen.
    var isAccepted: Bool = false
    /// When planned work last explained the problem.
    private var plannedTime: Timestamp?

    init(_ problem: Problem, impact: Incident.Impact, start: Timestamp, at now: Timestamp) {
        let finding: Finding = problem.finding
        incident = Incident(
            problem.id.code, problem.work == nil ? finding.severity : .info, members: finding.members, finding.message,
            start: start.wholeSeconds, impact: impact)
        incident.source = problem.id.object.isEmpty ? problem.inspection : problem.id.object
        incident.plannedWork = problem.work ?? ""
        self.problem = Self.brief(problem)
        plannedTime = problem.work == nil ? nil : now
    }

    /// Continues an incident of the journal.
    init(_ stored: Incident, of subject: JournalSubject, unwatchedSince time: Timestamp) {
        let isOfObject: Bool = subject == .controller || stored.code == .migrationProblem
        let id: Problem.ID = Problem.ID(
            namespace: subject.namespace, cluster: subject.name, code: stored.code,
            object: isOfObject ? stored.source : "")
        let finding: Finding = Finding(
            stored.code, stored.severity, members: stored.members, stored.message, remedy: Remedy())
        incident = stored
        problem = Problem(id: id, finding: finding, work: stored.plannedWork.isEmpty ? nil : stored.plannedWork)
        problem.inspection = isOfObject ? "" : stored.source
        unwatchedSince = time
    }

    /// Whether the status of the cluster decides its end, and not the report.
    var isOutage: Bool { incident.impact != .serving && incident.code != .statusStale }

    /// Whether its finding reports a moment for some minutes; the incident ends when it begins.
    var isMomentary: Bool {
        incident.code == .memberRestarted && incident.severity == .info && incident.plannedWork.isEmpty
    }

    /// Whether a sighting is another incident: a further single restart, or a series of restarts that begins or ends.
    func isFollowed(by seen: Problem) -> Bool {
        guard incident.code == .memberRestarted else { return false }
        return seen.finding.severity != problem.finding.severity
            || isMomentary && seen.finding.since != problem.finding.since
    }

    /// Takes a further sighting; returns whether it is news for the log, which other figures are not.
    mutating func take(_ seen: Problem, at now: Timestamp) -> Bool {
        if seen.work != nil { plannedTime = now }
        if seen.work == nil, let plannedTime, now - plannedTime < Self.aftermath { return false }
        let finding: Finding = seen.finding
        let isNews: Bool =
            problem.finding.severity != finding.severity || problem.finding.members != finding.members
            || problem.work != nil && seen.work == nil
        problem = Self.brief(seen)
        let members: [String] = Set(incident.members + finding.members).sorted()
        let hasSpread: Bool = members.count > incident.members.count
        if hasSpread { incident.members = members }
        // Work that begins later does not excuse a problem.
        guard seen.work == nil else { return isNews }
        if finding.severity > incident.severity || finding.severity == incident.severity && hasSpread {
            (incident.severity, incident.message) = (finding.severity, finding.message)
        }
        if finding.severity > .info { incident.plannedWork = "" }
        return isNews
    }

    /// The remedy needs most of the memory, and neither the log nor the journal shows it.
    private static func brief(_ problem: Problem) -> Problem {
        var brief: Problem = problem
        (brief.finding.remedySteps, brief.labels) = (Remedy(), [:])
        return brief
    }
}
