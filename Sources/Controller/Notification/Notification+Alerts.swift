import Crypto
import Model
import Plans

/// The forms of Alertmanager: its API for alerts, and its webhooks, which many programs understand.
extension Notification {
    /// The alerts for `POST /api/v2/alerts`.
    var alerts: Value {
        guard !isTest else {
            return [Self.alert(testLabels, "a test message", "", from: time, until: time + .seconds(60), status: nil)]
        }
        return .array(
            states.map { item in
                let end = item.alert.endTime ?? time + NotifierPlan.alertLifetime
                return alert(item, until: end, status: nil)
            })
    }

    /// The largest number of alerts in a webhook that are no news.
    private static let mostStanding: Int = 200

    /// The body for a webhook, in the form of Alertmanager's webhooks (version 4), with the text besides.
    ///
    /// All problems of a notifier are one group. Receivers close the incident of a group when its status is resolved, so
    /// each body has the problems that are still open too.
    var webhook: Value {
        let isFiring = isTest || !standing.isEmpty || items.contains { !$0.isEnded }
        var alerts: [Value] =
            isTest
            ? [Self.alert(testLabels, "a test message", "", from: time, until: nil, status: "firing")]
            : (states + standing.prefix(Self.mostStanding)).map { item in
                alert(item, until: item.alert.endTime, status: item.isEnded ? "resolved" : "firing")
            }
        // The label of the group is no part of the fingerprints.
        for index in alerts.indices { alerts[index]["labels"]?["notifier"] = .string(notifier) }
        let truncated = max(standing.count - Self.mostStanding, 0)
        let group: Value = ["notifier": .string(notifier)]
        return [
            "version": "4", "groupKey": .string("lodestone/\(notifier)" + (isTest ? "/test" : "")),
            "truncatedAlerts": .integer(Int64(truncated)), "status": isFiring ? "firing" : "resolved",
            "receiver": .string(notifier), "groupLabels": group,
            "commonLabels": truncated > 0 ? group : Self.common("labels", of: alerts),
            "commonAnnotations": truncated > 0 ? [:] : Self.common("annotations", of: alerts),
            "externalURL": .string(dashboard?.base ?? ""),
            "alerts": .array(alerts), "time": .string(time.description), "title": .string(subject),
            "text": .string("\(subject)\n\n\(text)"),
        ]
    }

    /// The labels or annotations that all alerts have.
    private static func common(_ field: String, of alerts: [Value]) -> Value {
        var common = Value.Members()
        for (name, value) in alerts.first?[field]?.members ?? [:] where alerts.allSatisfy({ $0[field]?[name] == value })
        {
            common.append(name, value)
        }
        return .object(common)
    }

    /// The problems, and the ends of alerts with a former severity.
    ///
    /// The severity is one of the labels by which receivers identify an alert.
    private var states: [Item] {
        items.flatMap { item -> [Item] in
            guard let severity = item.alert.formerSeverity else { return [item] }
            var former = item
            (former.alert.severity, former.alert.endTime) = (severity, time)
            return [item, former]
        }
    }

    private var testLabels: [(String, String)] {
        [("alertname", "LodestoneTest"), ("notifier", notifier), ("severity", "info")]
    }

    /// The text of an alert; an Alertmanager would send the end without one, because it replaces the former text.
    private static func summary(of item: Item) -> String {
        item.finding?.message ?? item.alert.subject + (item.isEnded ? " has ended\(item.endNote)" : " is still open")
    }

    private static func labels(of item: Item) -> [(String, String)] {
        let alert = item.alert
        let place = alert.cluster.isEmpty ? [] : [("cluster", alert.cluster), ("namespace", alert.namespace)]
        // The metrics of machines and migrations have the same labels.
        let kind = alert.code == .hostSilent ? "host" : "migration"
        let object = alert.object.isEmpty ? [] : [(kind, alert.object)]
        let severity = ("severity", alert.severity.rawValue.lowercased())
        return [("alertname", alert.code.rawValue)] + place + object + [severity]
    }

    private func alert(_ item: Item, until end: Timestamp?, status: String?) -> Value {
        var alert = Self.alert(
            Self.labels(of: item), Self.summary(of: item), item.finding?.remedy ?? "", from: item.alert.since ?? time,
            until: end, status: status)
        // Each critical finding has causes and steps; only the reference has all the others.
        let page: String = item.alert.severity == .critical ? "docs/troubleshooting.md" : "docs/reference.md"
        alert["annotations"]?["runbook_url"] = .string("\(page)#\(item.alert.code.rawValue.lowercased())")
        if let dashboard { alert["generatorURL"] = .string(dashboard.page(of: [item.alert.id])) }
        return alert
    }

    private static func alert(
        _ labels: [(String, String)], _ summary: String, _ remedy: String, from start: Timestamp,
        until end: Timestamp?, status: String?
    ) -> Value {
        func object(_ members: [(String, String)]) -> Value {
            var object = Value.Members()
            for (name, text) in members where !text.isEmpty { object.append(name, .string(text)) }
            return .object(object)
        }
        var alert = Value.Members()
        if let status { alert.append("status", .string(status)) }
        alert.append("labels", object(labels))
        alert.append("annotations", object([("summary", summary), ("remedy", remedy)]))
        alert.append("startsAt", .string(start.description))
        if status != nil {
            alert.append("endsAt", .string(end?.description ?? "0001-01-01T00:00:00Z"))
            let identity = labels.map { "\($0.0)=\($0.1)\n" }.joined()
            alert.append("fingerprint", .string(String(Hex.encode(SHA256.hash(Array(identity.utf8))).prefix(16))))
        } else if let end {
            alert.append("endsAt", .string(end.description))
        }
        return .object(alert)
    }
}
