package import Model

/// Decides what a receiver is to get now: a pure function of the open problems and of what the receiver knows.
///
/// The status holds every problem from its first sight until its end is delivered. So neither a restart nor a receiver
/// that is down loses a message. An entry without `deliveredTime` is to be sent, also if the receiver knows the problem
/// with its `formerSeverity`. One with an `endTime` has ended, and with `endDeliveredTime` only for some replicas of an
/// Alertmanager.
package struct NotifierPlan: Sendable {
    /// The largest number of problems that a status holds; the most severe ones come first.
    static let capacity = 5000
    /// How often an Alertmanager gets all open alerts, which it would otherwise end.
    static let alertmanagerInterval = Duration.seconds(60)
    /// The largest number of problems in a message to PagerDuty, which takes 120 events a minute; a problem has up to two.
    static let mostForPagerDuty: Int = 50
    /// How long an Alertmanager keeps an alert if the controller stops.
    package static let alertLifetime = Duration.seconds(4 * 3600)

    /// The problems that the receiver knows or is to get, after this round.
    package private(set) var alerts: [NotifierAlert]
    /// The open problems that concern the receiver and are not silenced.
    package private(set) var open: [Problem.ID: Problem] = [:]
    /// The open problems that are silenced, each with the reason.
    package private(set) var silenced: [Problem.ID: String] = [:]
    /// The open problems that are severe enough, but that the notifier does not select.
    private var unselected: Set<Problem.ID> = []
    /// Whether a message that is due can wait for long: the receiver is down, or messages are rare.
    private let isDelayed: Bool
    private let spec: EtcdNotifierSpec
    private let now: Timestamp

    /// Compares the fleet with what the receiver knows.
    package init(_ spec: EtcdNotifierSpec, _ status: EtcdNotifierStatus, _ fleet: FleetProblems) {
        (self.spec, now) = (spec, fleet.time)
        isDelayed = status.failures > 0 || spec.alertmanager == nil && spec.groupInterval > .seconds(300)
        for problem in fleet.problems where problem.finding.severity >= spec.severity {
            if !Self.selects(problem, spec) {
                unselected.insert(problem.id)
            } else if let reason = Self.silence(of: problem, spec, at: now) {
                silenced[problem.id] = reason
            } else {
                open[problem.id] = problem
            }
        }
        alerts = []
        var known: Set<Problem.ID> = []
        for alert in status.alerts where known.insert(alert.id).inserted {
            if let next = follow(alert.withTimes(until: now), fleet) { alerts.append(next) }
        }
        let new = open.values.filter { !known.contains($0.id) }.sorted { left, right in
            (right.finding.severity, left.id.place, left.id.title)
                < (left.finding.severity, right.id.place, right.id.title)
        }
        for problem in new {
            // Known entries are never dropped: their end would not be sent, or they would be sent twice.
            let limit = problem.finding.severity == .critical ? Self.capacity + Self.reserve : Self.capacity
            guard alerts.count < limit else { continue }
            var alert: NotifierAlert = NotifierAlert(problem, at: now)
            if alerts.count >= Self.mostSummaries { alert.summary = "" }
            alerts.append(alert)
        }
    }

    /// The number of entries with a text; more would make the record too large for a store in etcd.
    private static let mostSummaries: Int = 500

    /// The additional places for critical problems.
    private static let reserve = 1000

    /// The entry of a known problem after this round; nil if nothing is left to deliver.
    private func follow(_ alert: NotifierAlert, _ fleet: FleetProblems) -> NotifierAlert? {
        guard alert.endDeliveredTime == nil else { return finish(alert) }
        let known = known(alert)
        if let severity = open[alert.id]?.finding.severity { return renew(known ?? alert, severity) }
        // The problem is open, but gets no message.
        if silenced[alert.id] != nil || fleet.explained.contains(alert.id) {
            var next = known
            next?.endTime = nil
            next?.closure = ""
            return next
        }
        if alert.endTime == nil {
            // The end of a silenced problem is sent after the silence.
            if Self.isSilenced(alert.id, spec, at: now) { return known }
            // Unknown is no end.
            if fleet.isUncertain(alert.id) { return alert }
        }
        let end = alert.endTime ?? now.wholeSeconds
        // The receiver learns of a problem that it never got only if its message was held up.
        let isMissed = alert.endTime != nil || isDelayed && dueTime(of: alert) <= end
        // A problem that returns soon is not sent again, also if its end would not be sent.
        let isKept = known == nil ? isMissed : sendsEnds || end + clearDelay > now
        guard isKept else { return nil }
        var next = known ?? alert
        if alert.endTime == nil {
            next.closure =
                unselected.contains(alert.id)
                ? "the notifier no longer selects it" : fleet.inventory?.closure(of: alert) ?? ""
            if fleet.accepted.contains(where: { $0.id == alert.id }) { next.closure = "the finding was accepted" }
        }
        (next.endTime, next.seenTime) = (end, nil)
        return next
    }

    /// The entry of an open problem; one that became worse is sent again.
    private func renew(_ alert: NotifierAlert, _ severity: Severity) -> NotifierAlert {
        let isKnown = alert.deliveredTime != nil
        var next = alert
        (next.endTime, next.closure) = (nil, "")
        if isKnown, severity <= alert.severity { return next }
        (next.severity, next.formerSeverity, next.deliveredTime) = (severity, isKnown ? alert.severity : nil, nil)
        return next
    }

    /// The entry of a problem whose end some replicas of an Alertmanager have; the others still get it.
    ///
    /// If the problem returns, it is a new one, which has to last as long as any other.
    private func finish(_ alert: NotifierAlert) -> NotifierAlert? {
        guard spec.alertmanager != nil else { return nil }
        var ended = alert
        ended.seenTime = nil
        guard let problem = open[alert.id] else { return ended }
        let new = NotifierAlert(problem, at: alert.seenTime ?? now)
        ended.seenTime = new.seenTime
        return dueTime(of: new) <= now ? new : ended
    }

    /// The entry as the receiver knows it, without a higher severity that it never got; nil if it knows nothing.
    private func known(_ alert: NotifierAlert) -> NotifierAlert? {
        guard alert.deliveredTime == nil else { return alert }
        guard let severity = alert.formerSeverity else { return nil }
        var alert = alert
        (alert.severity, alert.formerSeverity, alert.deliveredTime) = (severity, nil, now.wholeSeconds)
        return alert
    }

    // MARK: What is due

    /// The problems for the next message.
    package struct Batch: Sendable, Equatable {
        /// Problems that the receiver does not know yet.
        package var new: [NotifierAlert] = []
        /// Open problems that are sent again, and ends that some replicas of an Alertmanager lack.
        package var repeated: [NotifierAlert] = []
        package var ended: [NotifierAlert] = []
        /// The other problems that are open as far as the receiver knows; they are no reason for a message.
        package var standing: [NotifierAlert] = []

        /// Whether there is nothing to send.
        package var isEmpty: Bool { new.isEmpty && repeated.isEmpty && ended.isEmpty }

        /// The batch without some problems, which wait for a later message.
        package func without(_ waiting: Set<Problem.ID>) -> Batch {
            func rest(_ alerts: [NotifierAlert]) -> [NotifierAlert] { alerts.filter { !waiting.contains($0.id) } }
            return Batch(new: rest(new), repeated: rest(repeated), ended: rest(ended), standing: standing)
        }
    }

    /// Everything that is due now.
    package var batch: Batch {
        var batch = Batch()
        let new = alerts.filter(isNews)
        // Problems of one cluster have one message, also those that would be due a little later.
        let places = Set(new.filter { dueTime(of: $0) <= now }.map(\.id.place))
        batch.new = new.filter { places.contains($0.id.place) }
        batch.ended = alerts.filter { alert in
            alert.endDeliveredTime == nil && alert.endTime.map { $0 + clearDelay <= now } ?? false
        }
        let delivered = alerts.filter {
            $0.endDeliveredTime != nil || $0.deliveredTime != nil && open[$0.id] != nil
        }
        let interval = spec.alertmanager == nil ? spec.repeatInterval : Self.alertmanagerInterval
        let isStale = interval > .zero && delivered.contains { ($0.deliveredTime ?? now) + interval <= now }
        if isStale || spec.alertmanager != nil && !(batch.new.isEmpty && batch.ended.isEmpty) {
            batch.repeated = delivered.map(withPresentSeverity)
        }
        if spec.pagerDuty != nil {
            // Each problem is a request of its own, so only those that are due are repeated.
            batch.repeated.removeAll { ($0.deliveredTime ?? now) + interval > now }
            let order = batch.new.sorted { $0.severity > $1.severity } + batch.ended + batch.repeated
            batch = batch.without(Set(order.dropFirst(Self.mostForPagerDuty).map(\.id)))
        }
        let sent = Set((batch.new + batch.repeated + batch.ended).map(\.id))
        batch.standing = alerts.filter { !sent.contains($0.id) && ($0.endTime == nil || sendsEnds) }.compactMap(known)
        for index in batch.standing.indices { batch.standing[index].endTime = nil }
        return batch
    }

    /// Whether the receiver lacks a problem that is still seen; one that is only left from an earlier run may be repaired.
    private func isNews(_ alert: NotifierAlert) -> Bool {
        alert.deliveredTime == nil && open[alert.id].map { !$0.finding.isUnconfirmed } ?? false
    }

    /// The entry for a message that repeats a problem, which may have become less severe.
    private func withPresentSeverity(_ alert: NotifierAlert) -> NotifierAlert {
        guard alert.endTime == nil, let severity = open[alert.id]?.finding.severity, severity != alert.severity
        else { return alert }
        var alert = alert
        (alert.severity, alert.formerSeverity) = (severity, alert.severity)
        return alert
    }

    /// When the next message may be sent; `now` or earlier if nothing forbids it.
    package func earliestTime(_ status: EtcdNotifierStatus) -> Timestamp {
        // An Alertmanager groups alerts itself.
        let pause = spec.alertmanager == nil ? spec.groupInterval : .zero
        // A time that is far ahead was stored while the clock was wrong.
        func sound(_ time: Timestamp?, ahead: Duration = .zero) -> Timestamp? {
            guard let time, time <= now + ahead + .seconds(600) else { return nil }
            return time
        }
        let retry: Timestamp? = sound(status.retryTime, ahead: Backoff.longestAdvice)
        return [sound(status.deliveredTime).map { $0 + pause }, retry].compactMap { $0 }.max() ?? now
    }

    /// Notes that the receiver has a message; with `toAll` false, some replicas of an Alertmanager do not have it.
    package mutating func noteDelivery(of batch: Batch, toAll: Bool = true) {
        let sent = Dictionary(
            (batch.new + batch.repeated + batch.ended).map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        alerts = alerts.compactMap { alert in
            guard var next = sent[alert.id] else { return alert }
            if let end = next.endTime {
                // After this time, a replica that never got the end has ended the alert itself.
                if toAll || now - end >= Self.alertLifetime { return nil }
                next.endDeliveredTime = next.endDeliveredTime ?? now.wholeSeconds
            } else {
                next.seenTime = nil
            }
            if toAll { next.formerSeverity = nil }
            next.deliveredTime = now.wholeSeconds
            return next
        }
    }

    /// The number of problems whose beginning or end the receiver does not know, although it should.
    package var waiting: Int {
        alerts.count { alert in
            guard alert.endTime == nil else {
                return alert.endDeliveredTime == nil && (sendsEnds || alert.deliveredTime == nil)
            }
            return isNews(alert) && dueTime(of: alert) <= now
        }
    }

    /// Whether the receiver gets the end of a problem that it knows.
    ///
    /// An Alertmanager would show the alert for hours. PagerDuty would add a later outage to the old incident.
    private var sendsEnds: Bool { spec.sendResolved || spec.alertmanager != nil || spec.pagerDuty != nil }

    /// A problem that returns soon has not ended.
    private var clearDelay: Duration { min(spec.criticalDelay, .seconds(300)) }

    private func dueTime(of alert: NotifierAlert) -> Timestamp {
        let start = alert.since ?? now
        let delay = alert.severity == .critical ? spec.criticalDelay : spec.warningDelay
        // What a worse problem explained until now is old, but often ends soon: members return one after the other.
        return max(start + delay, (alert.seenTime ?? start) + min(delay, clearDelay))
    }

    // MARK: What concerns the receiver

    private static func selects(_ problem: Problem, _ spec: EtcdNotifierSpec) -> Bool {
        guard spec.codes.isEmpty || spec.codes.contains(problem.id.code) else { return false }
        // Problems of the controller concern those who are responsible for all clusters.
        guard !problem.id.cluster.isEmpty else { return spec.namespaces.isEmpty && spec.clusterSelector.isEmpty }
        return spec.selects(namespace: problem.id.namespace, labels: problem.labels)
    }

    private static func silence(of problem: Problem, _ spec: EtcdNotifierSpec, at now: Timestamp) -> String? {
        if let work = problem.work { return work }
        guard let silence = spec.silences.first(where: { $0.concerns(problem.id) && $0.isActive(at: now) }) else {
            return nil
        }
        return silence.reason.isEmpty ? "a silence" : silence.reason
    }

    private static func isSilenced(_ id: Problem.ID, _ spec: EtcdNotifierSpec, at now: Timestamp) -> Bool {
        spec.silences.contains { $0.concerns(id) && $0.isActive(at: now) }
    }
}
