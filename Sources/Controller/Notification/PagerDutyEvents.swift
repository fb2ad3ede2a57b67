import Crypto
import Model
import Plans

/// Builds the events of PagerDuty's Events API v2: each problem is one alert, from `trigger` to `resolve`.
struct PagerDutyEvents: Sendable {
    let message: Notification
    /// The uid of the notifier, so that two installations with the same names do not resolve each other's alerts.
    let uid: String
    /// The integration key.
    let routingKey: String

    /// The events of a test: an alert that is resolved at once.
    var test: [Value] {
        let key = "lodestone/\(uid)/test/\(message.time.secondsSinceEpoch)"
        let payload: Value = ["summary": .string(message.testText), "source": "lodestone", "severity": "info"]
        return [trigger(key, payload, link: message.link), event("resolve", key)]
    }

    /// The events of a problem, in their order.
    ///
    /// PagerDuty sets the urgency of an incident when it opens. So a problem that becomes critical gets a new alert, and
    /// its former one is resolved. An end resolves both, because an attempt that failed may have arrived.
    func events(of item: Notification.Item) -> [Value] {
        let alert = item.alert
        guard !item.isEnded else { return [true, false].map { event("resolve", key(alert.id, isCritical: $0)) } }
        let isCritical = alert.severity == .critical
        let finding = item.finding ?? Finding()
        var details: Value = ["message": .string(finding.message.clipped(toBytes: 16_384))]
        if !finding.remedy.isEmpty { details["remedy"] = .string(finding.remedy) }
        if !finding.members.isEmpty { details["members"] = .array(finding.members.map(Value.string)) }
        details["notifier"] = .string(message.notifier)
        let summary = "\(alert.id.place): \(item.finding?.message ?? alert.subject)"
        var payload: Value = [
            "summary": .string(summary.clipped(toBytes: 1024)), "source": .string(alert.id.place),
            "severity": .string(alert.severity.rawValue.lowercased()),
            "timestamp": .string((alert.since ?? message.time).description), "class": .string(alert.code.rawValue),
            "custom_details": details,
        ]
        if !alert.namespace.isEmpty { payload["group"] = .string(alert.namespace) }
        if !alert.object.isEmpty { payload["component"] = .string(alert.object) }
        let opening = trigger(
            key(alert.id, isCritical: isCritical), payload, link: message.dashboard?.page(of: [alert.id]))
        guard alert.formerSeverity != nil else { return [opening] }
        return [opening, event("resolve", key(alert.id, isCritical: !isCritical))]
    }

    /// The `dedup_key` of a problem; a digest, because it has at most 255 characters.
    private func key(_ id: Problem.ID, isCritical: Bool) -> String {
        let identity = [uid, id.namespace, id.cluster, id.code.rawValue, id.object].joined(separator: "\n")
        return "lodestone/\(Hex.encode(SHA256.hash(Array(identity.utf8))).prefix(32))\(isCritical ? "/critical" : "")"
    }

    private func trigger(_ key: String, _ payload: Value, link: String?) -> Value {
        var event = event("trigger", key)
        (event["payload"], event["client"]) = (payload, "Lodestone")
        event["client_url"] = link.map(Value.string)
        event["links"] = link.map { [["href": .string($0), "text": "Open the dashboard"]] }
        return event
    }

    private func event(_ action: Value, _ key: String) -> Value {
        ["routing_key": .string(routingKey), "event_action": action, "dedup_key": .string(key)]
    }
}
