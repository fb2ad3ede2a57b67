import Model

/// Decides which beginnings and ends of problems the controller logs, and how often it looks for them.
package struct FindingJournal: Sendable {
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

    /// The most lines of one round, because journald drops those of a flood.
    ///
    /// The others follow in later rounds.
    static let mostLines: Int = 1000

    /// The problems as they were last logged.
    private var open: [Problem.ID: Problem] = [:]
    private var former: FleetProblems?
    private var clusters: Int = 0
    private var hasMore: Bool = false

    package init() {}

    /// The time between two rounds.
    ///
    /// A round reads all records, so a large fleet without news has few.
    package func pause(hasNews: Bool) -> Duration {
        let shortest: Duration = min(Duration.milliseconds(3) * clusters, .seconds(30))
        return hasNews || hasMore ? max(shortest, .seconds(2)) : min(max(shortest * 20, .seconds(10)), .seconds(300))
    }

    /// The lines of a round, most severe first.
    package mutating func lines(for present: FleetProblems) -> [Line] {
        var fleet: FleetProblems = present
        if let former { fleet.follow(former) }
        // A problem that another one explains has not ended, and neither has one whose state is unknown.
        let remaining: Set<Problem.ID> = fleet.explained.union(fleet.problems.map(\.id))
        var all: [Line] = fleet.problems.compactMap(news)
        for (id, problem) in open where !remaining.contains(id) {
            if let reason = fleet.inventory?.closure(of: NotifierAlert(problem, at: fleet.time)) {
                all.append(Line(change: .closed(reason), problem: problem))
            } else if !fleet.isUncertain(id) {
                all.append(Line(change: .ended, problem: problem))
            }
        }
        all.sort { left, right in
            (right.problem.finding.severity, left.problem.id.cluster)
                < (left.problem.finding.severity, right.problem.id.cluster)
        }
        let lines: [Line] = Array(all.prefix(Self.mostLines))
        for line in lines {
            var problem: Problem = line.problem
            // No line shows the remedy, which needs most of the memory.
            problem.finding.remedySteps = Remedy()
            open[problem.id] = remaining.contains(problem.id) ? problem : nil
        }
        (clusters, hasMore) = (fleet.inventory?.clusterCount ?? 0, lines.count < all.count)
        // The next round needs only what was explained.
        fleet.inventory = nil
        fleet.problems = fleet.problems.filter { $0.work != nil }
        former = fleet
        return lines
    }

    /// Other figures in a message are no news.
    private func news(of problem: Problem) -> Line? {
        guard !problem.finding.isUnconfirmed else { return nil }
        guard let known = open[problem.id] else { return Line(change: .began, problem: problem) }
        let isSame: Bool =
            known.finding.severity == problem.finding.severity && known.finding.members == problem.finding.members
        return isSame && (known.work == nil || problem.work != nil) ? nil : Line(change: .changed, problem: problem)
    }
}
