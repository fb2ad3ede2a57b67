import Model
import Plans

/// A message for a receiver, before it gets the form of the receiver.
struct Notification: Sendable, Equatable {
    struct Item: Sendable, Equatable {
        /// The entry of the status.
        var alert: NotifierAlert
        /// The finding; nil if the problem has ended.
        var finding: Finding?

        var isEnded: Bool { alert.endTime != nil }

        /// The word for its end; only a problem that the receiver knew, and that was seen to end, is resolved.
        var outcome: String { alert.deliveredTime == nil ? "Missed" : alert.closure.isEmpty ? "Resolved" : "Closed" }

        /// What the receiver must know about its end, after a semicolon; empty if it is resolved.
        var endNote: String {
            let missed = alert.deliveredTime == nil ? "; it ended before a message could be delivered" : ""
            return missed + (alert.closure.isEmpty ? "" : "; no repair was seen: \(alert.closure)")
        }
    }

    var notifier: String
    /// When it was written.
    var time: Timestamp
    /// The problems: open ones first, most severe first.
    var items: [Item]
    /// The other problems that are open as far as the receiver knows.
    var standing: [Item] = []
    /// Whether a user asked for a test message, which has no problems.
    var isTest = false
    /// The links to the dashboard; nil if the message has none.
    var dashboard: DashboardLink?

    init(testOf notifier: String, at time: Timestamp) {
        (self.notifier, self.time, items, isTest) = (notifier, time, [], true)
    }

    init(_ batch: NotifierPlan.Batch, of notifier: String, _ open: [Problem.ID: Problem], at time: Timestamp) {
        (self.notifier, self.time) = (notifier, time)
        standing = batch.standing.map { Item(alert: $0, finding: open[$0.id]?.finding) }
        items = (batch.new + batch.repeated + batch.ended).map { Item(alert: $0, finding: open[$0.id]?.finding) }
            .sorted { left, right in
                guard left.isEnded == right.isEnded else { return right.isEnded }
                guard left.alert.severity == right.alert.severity else {
                    return left.alert.severity > right.alert.severity
                }
                return (left.alert.id.place, left.alert.id.title) < (right.alert.id.place, right.alert.id.title)
            }
    }

    /// The largest number of problems in a text; the others are counted.
    private static let longest = 50

    /// The subject: one line with the severity and the clusters.
    var subject: String {
        if isTest { return "[Test] notifier \(notifier)" }
        let isEnded = items.allSatisfy(\.isEnded)
        let shown = isEnded ? items : items.filter { !$0.isEnded }
        let outcomes = Set(items.map(\.outcome))
        let outcome = outcomes.count > 1 ? "Ended" : outcomes.first ?? ""
        let label = isEnded ? outcome : (shown.map(\.alert.severity).max() ?? .info).rawValue
        var places: [String] = []
        for place in shown.map(\.alert.id.place) where !places.contains(place) { places.append(place) }
        guard places.count > 1 else {
            let line: String = shown.first.map { $0.finding?.headline ?? $0.alert.subject + $0.endNote } ?? ""
            let end: String = shown.count > 1 ? ", and \(shown.count - 1) more" : ""
            return "[\(label)] \(places.first ?? ""): \(line)\(end)"
        }
        let rest = places.count > 5 ? " and \(places.count - 5) more" : ""
        return "[\(label)] \(places.count) clusters: \(places.prefix(5).joined(separator: ", "))\(rest)"
    }

    /// The URL of the page of the dashboard that shows the problems.
    var link: String? { dashboard?.page(of: items.map(\.alert.id)) }

    var testText: String { "The notifier \"\(notifier)\" can reach you. This is a test; no cluster has a problem." }

    /// The text: each problem with its figures and its remedy.
    var text: String {
        let linkLine = link.map { "Dashboard: \($0)\n" } ?? ""
        if isTest { return testText + "\n" + linkLine }
        var lines = items.prefix(Self.longest).flatMap(Self.lines)
        if items.count > Self.longest {
            lines.append("\((items.count - Self.longest).counted("more problem")): run `lodestone report`.\n")
        }
        if !standing.isEmpty {
            lines.append("Other problems that are still open: \(standing.count). Run `lodestone report`.\n")
        }
        lines.append("Sent by the notifier \"\(notifier)\" at \(time).")
        return lines.joined(separator: "\n") + "\n" + linkLine
    }

    /// The lines of a problem; the last one is empty.
    static func lines(_ item: Item) -> [String] {
        let (alert, place) = (item.alert, item.alert.id.place)
        let start = alert.since.map { "since \($0)" } ?? ""
        guard !item.isEnded else {
            let period = "from \(alert.since?.description ?? "?") to \(alert.endTime?.description ?? "?")"
            return ["\(item.outcome): \(place): \(alert.subject), \(period)\(item.endNote)", ""]
        }
        let finding = item.finding ?? Finding()
        return ["\(alert.severity.rawValue): \(place): \(finding.message)", "  \(alert.code.rawValue), \(start)"]
            + (finding.remedy.isEmpty ? [] : ["  \(finding.remedy)"]) + [""]
    }
}
