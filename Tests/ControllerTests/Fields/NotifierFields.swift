import Model
import Transport

@testable import Controller
@testable import Plans

/// The cases of a notifier.
enum NotifierFields {
    private static let closed: Value = "http://127.0.0.1:1"
    private static let webhook = FieldScene<EtcdNotifier>(["webhook": ["url": closed]])

    static let cases: [FieldCase] = (receivers + selection).flatMap(\.self)

    /// Why a test message is not delivered; empty if it is.
    @Sendable private static func failure(_ notifier: EtcdNotifier, _ parts: ControllerParts) async -> String {
        do {
            _ = try await parts.services.makeNotifierReconciler().delivery(notifier)
                .send(Notification(testOf: "orders", at: NotifierDesk.start), by: notifier.spec)
            return ""
        } catch {
            return "\(error)"
        }
    }

    /// The sender and the recipients that a mail server without TLS is given.
    @Sendable private static func addresses(_ record: EtcdNotifier, _ parts: ControllerParts) async throws -> [String] {
        let sink = try MailSink()
        var notifier = record
        defer { sink.stop() }
        notifier.spec.email?.server = sink.url
        _ = await failure(notifier, parts)
        return sink.lines.filter { $0.hasPrefix("MAIL FROM") || $0.hasPrefix("RCPT TO") }
    }

    private static var receivers: [[FieldCase]] {
        // The Secret that is read last is missing, so nothing is sent, and the failure names the first missing one.
        let (found, missing): (Value, Value) = (["name": "user"], ["name": "missing"])
        let mail: Value = ["server": "smtp://127.0.0.1:1", "from": "a@example.com", "to": ["b@example.com"]]
        let chat: Value = ["urlSecretRef": found, "caSecretRef": missing]
        let signed = chat.merging(patch: ["signingSecretRef": found])
        let all: [String: Value] = [
            "alertmanager": ["urls": [closed], "credentialsSecretRef": found, "caSecretRef": missing],
            "webhook": signed.merging(patch: ["credentialsSecretRef": found]),
            "email": mail.merging(patch: ["caSecretRef": found, "credentialsSecretRef": missing]),
            "slack": chat, "teams": chat, "weCom": chat, "dingTalk": signed, "feishu": signed,
            "pagerDuty": ["url": closed, "routingKeySecretRef": found, "caSecretRef": missing],
        ]
        let secrets: [[FieldCase]] = all.flatMap { name, receiver in
            let scene = FieldScene<EtcdNotifier>([name: receiver])
            let references = receiver.members?.keys.filter { $0.hasSuffix("SecretRef") } ?? []
            return references.map { scene.decided(["\(name).\($0)": nil], by: failure) }
                + (receiver == chat ? [unsigned(name, chat)] : [])
        }
        @Sendable func callsOtherPort(_ notifier: EtcdNotifier, _ parts: ControllerParts) async -> Bool {
            await failure(notifier, parts).contains("127.0.0.1:2")
        }
        let (email, other) = (FieldScene<EtcdNotifier>(["email": mail]), "http://127.0.0.1:2" as Value)
        return secrets + [
            webhook.decided(["webhook.url": other], by: callsOtherPort),
            FieldScene<EtcdNotifier>(["alertmanager": ["urls": [closed]]])
                .decided(["alertmanager.urls": [other]], by: callsOtherPort),
            FieldScene<EtcdNotifier>(["pagerDuty": ["url": closed, "routingKeySecretRef": found]])
                .decided(["pagerDuty.url": other], by: callsOtherPort),
            email.decided(["email.server": "smtp://127.0.0.1:2"], by: callsOtherPort),
            email.decided(["email.allowInsecure": true], by: addresses),
            email.with(["email": ["allowInsecure": true]])
                .decided(["email.from": "c@example.com", "email.to": ["c@example.com"]], by: addresses),
        ]
    }

    /// A service that checks no signatures gets no key for them.
    private static func unsigned(_ name: String, _ receiver: Value) -> [FieldCase] {
        FieldScene<EtcdNotifier>([name: receiver]).refused(["\(name).signingSecretRef": nil]) { new, old in
            new == old ? [] : new.validate()
        }
    }

    /// The messages of five hours about two problems, one of which ends after an hour.
    @Sendable private static func messages(_ notifier: EtcdNotifier, _: ControllerParts) -> [String?] {
        var desk = NotifierDesk { $0 = notifier.spec }
        let lasting = NotifierDesk.problem("orders", .backupLost)
        let passing = NotifierDesk.problem("bills", .backupOverdue, .warning)
        return stride(from: Int64(0), to: 18_000, by: 60).map {
            desk.round($0, [lasting] + ($0 < 3600 ? [passing] : []))
        }
    }

    private static var selection: [[FieldCase]] {
        let end = (NotifierDesk.start + .seconds(1800)).description
        let once = webhook.with(["silences": [["reason": "work", "until": .string(end)]]])
        return [
            webhook.decided(
                [
                    "namespaces": nil, "clusterSelector": nil, "severity": nil, "codes": ["BackupLost"],
                    "criticalDelay": "7m", "warningDelay": "7m", "groupInterval": "1h", "repeatInterval": "1h",
                    "sendResolved": false,
                ], by: messages),
            once.decided(
                [
                    "silences.until": "2030-01-01T00:00:00Z", "silences.clusters": ["default/bills"],
                    "silences.codes": ["BackupLost"],
                ],
                by: messages),
            webhook.with(["silences": [["reason": "work", "window": ["schedule": "0 5 * * *", "duration": "1h"]]]])
                .decided(["silences.window.schedule": "0 20 * * *", "silences.window.duration": "2h"], by: messages),
            once.decided(["silences.reason": nil]) { record, _ in
                var fleet = FleetProblems(at: NotifierDesk.start)
                fleet.problems = [NotifierDesk.problem("orders", .backupLost)]
                return NotifierPlan(record.spec, record.status, fleet).silenced
            },
            webhook.decided(["suspend": true]) { record, _ in NotifierStep.needsFleet(record) },
            webhook.decided(["dashboardURL": "https://etcd.example/ui/"]) { record, _ in
                DashboardLink(for: record.spec, controller: "")
            },
        ]
    }
}
