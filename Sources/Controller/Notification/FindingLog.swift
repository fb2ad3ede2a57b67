import ControllerRuntime
import Model
import Plans
import Telemetry

/// Writes a line into the controller's log when a problem of the report begins, changes or ends.
struct FindingLog: Component {
    let name: String = "log of findings"
    let problems: ProblemBoard
    let events: EventRecorder
    let logger: Logger

    func run() async {
        var journal: FindingJournal = FindingJournal()
        var last: ContinuousClock.Instant = .now
        var seen: Int = 0
        while true {
            // The count is from before the sleep, because a pass records its events before its status is stored.
            let count: Int = events.changeCount
            guard (try? await Task.sleep(for: .seconds(2))) != nil else { return }
            guard ContinuousClock.now - last >= journal.pause(hasNews: count != seen) else { continue }
            // The loops log the errors of the store, and the next round tries again.
            if let fleet = try? await problems.logged(hasNews: count != seen) {
                for line in journal.lines(for: fleet) { write(line) }
                seen = count
            }
            last = .now
        }
    }

    private func write(_ line: FindingJournal.Line) {
        let (id, finding): (Problem.ID, Finding) = (line.problem.id, line.problem.finding)
        var log: Logger = logger.with(["code": .text(id.code.rawValue)])
        if !id.cluster.isEmpty { log = log.with(["cluster": .text("\(id.namespace)/\(id.cluster)")]) }
        if !id.object.isEmpty { log = log.with(["object": .text(id.object)]) }
        if !finding.members.isEmpty { log = log.with(["members": .text(finding.members.joined(separator: ","))]) }
        switch line.change {
        case .ended: log.info("A finding has ended")
        case .closed(let reason): log.info("A finding is closed", ["reason": .text(reason)])
        case .began, .changed:
            if let work = line.problem.work { log = log.with(["during": .text(work)]) }
            log.log(
                finding.severity == .info || line.problem.work != nil ? .info : .warning,
                line.change == .began ? "A finding has begun" : "A finding has changed",
                ["severity": .text(finding.severity.rawValue), "problem": .text(finding.message)])
        }
    }
}
