import ControllerRuntime
import Model

/// The finding that the controller has more work than it can do in time.
enum Overload {
    /// A start, or a large apply, fills the queues for a shorter time.
    private static let limit: Duration = .seconds(20)

    static func findings(_ lines: [Backlog.Line], at now: Timestamp) -> [Finding] {
        let late: [Backlog.Line] = lines.filter { $0.age >= limit }
        guard let age = late.map(\.age).max() else { return [] }
        let waiting: String = late.map { "\($0.work): \($0.count)" }.joined(separator: ", ")
        var finding: Finding = Finding(
            .controllerBehind, .warning,
            "the controller is behind with its work (waiting \(waiting)); health probes and backups go first, and "
                + "results that become too old are shown as Unknown",
            remedy: "After a start or a large apply, wait while these numbers fall. Otherwise give the controller more "
                + "CPU or a faster disk, or divide the fleet among several controllers.")
        finding.since = (now - age).wholeSeconds
        return [finding]
    }
}
