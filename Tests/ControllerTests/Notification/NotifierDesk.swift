import Model

@testable import Controller
@testable import Plans

/// A notifier with its status, for which time passes in tests.
struct NotifierDesk {
    static let start = Timestamp(secondsSinceEpoch: 1_795_237_200)

    var spec = EtcdNotifierSpec()
    var status = EtcdNotifierStatus()
    /// What exists; nil if that is unknown.
    var inventory: FleetInventory?
    /// The last message.
    var message: Notification?

    init(_ change: (inout EtcdNotifierSpec) -> Void = { _ in }) {
        spec.webhook = WebhookReceiver()
        change(&spec)
    }

    /// Plans a round and returns the message: `+` new, `~` again, `-` ended; nil if there is none.
    ///
    /// With `toAll` false, one replica of an Alertmanager does not get the message.
    mutating func round(
        _ seconds: Int64, _ problems: [Problem], explained: [Problem] = [], uncertain: [String] = [],
        unknown: Set<Problem.ID> = [], accepts: Bool = true, toAll: Bool = true
    ) -> String? {
        var fleet = FleetProblems(at: Self.start + .seconds(seconds))
        (fleet.problems, fleet.explained, fleet.unknown) = (problems, Set(explained.map(\.id)), unknown)
        fleet.uncertain = Set(uncertain.map { FleetProblems.Cluster(namespace: "default", name: $0) })
        fleet.inventory = inventory
        var plan = NotifierPlan(spec, status, fleet)
        defer { (status.alerts, status.waiting) = (plan.alerts, Int64(plan.waiting)) }
        let batch = plan.batch
        guard !batch.isEmpty, plan.earliestTime(status) <= fleet.time else { return nil }
        status.failures = accepts ? 0 : status.failures + 1
        message = Notification(batch, of: "on-call", plan.open, at: fleet.time)
        guard accepts else { return "refused" }
        plan.noteDelivery(of: batch, toAll: toAll)
        status.deliveredTime = fleet.time
        return [("+", batch.new), ("~", batch.repeated), ("-", batch.ended)].flatMap { sign, alerts in
            alerts.map { "\(sign)\($0.cluster) \($0.id.title)" }.sorted()
        }.joined(separator: ", ")
    }

    /// A problem of a cluster.
    static func problem(
        _ cluster: String, _ code: FindingCode, _ severity: Severity = .critical, labels: [String: String] = [:],
        work: String? = nil
    ) -> Problem {
        Problem(
            id: Problem.ID(namespace: "default", cluster: cluster, code: code),
            finding: Finding(code, severity, "it is broken", remedy: ""), labels: labels, work: work)
    }

    /// Machines that do not answer.
    static func silent(_ machines: String...) -> [Problem] {
        machines.map { name in
            Problem(
                id: Problem.ID(code: .hostSilent, object: name),
                finding: Finding(.hostSilent, .warning, "it does not answer", remedy: ""))
        }
    }
}
