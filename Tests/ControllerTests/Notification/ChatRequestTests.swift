import Model
import Testing

@testable import Controller
@testable import Plans

/// The forms of messages for chats and PagerDuty; nothing is sent.
struct ChatRequestTests {
    private static let page: String = "https://etcd.example.com/ui/#/clusters/default/orders"

    private static func message(_ texts: [String], remedy: String = "") throws -> Notification {
        var desk = NotifierDesk { $0.criticalDelay = .zero }
        let problems = texts.enumerated().map { index, text in
            var problem = NotifierDesk.problem(index == 0 ? "orders" : "z\(index)", "QuorumLost")
            (problem.finding.message, problem.finding.remedy) = (text, remedy)
            return problem
        }
        _ = desk.round(0, problems)
        var message = try #require(desk.message)
        message.dashboard = DashboardLink("https://etcd.example.com")
        return message
    }

    private static func body(_ message: Notification, _ service: ChatService) -> Value {
        ChatRequest(message, to: service, at: "http://127.0.0.1:1/hook", key: nil).body
    }

    /// Each text in a document, with the type of the element that has it.
    private static func texts(in value: Value, type: String = "") -> [(type: String, text: String)] {
        if let text = value.string { return [(type, text)] }
        let own = (value["tag"] ?? value["type"] ?? value["msgtype"])?.string ?? type
        return (value.array ?? value.members?.values ?? []).flatMap { texts(in: $0, type: own) }
    }

    @Test("Each service gets its form, with the problem, the remedy and the link", arguments: ChatService.allCases)
    func forms(service: ChatService) throws {
        let body = Self.body(try Self.message(["it has no quorum"], remedy: "Run `lodestone recover orders`."), service)
        let title = "[Critical] orders: it has no quorum"
        switch service {
        case .slack:
            let blocks = try #require(body["blocks"]?.array)
            #expect(blocks.map { $0["type"] } == ["header", "section", "section", "context"])
            #expect(body["text"]?.string == title)
            #expect(blocks[2][path: "text", "text"]?.string == "<\(Self.page)|Open the dashboard>")
        case .teams:
            let attachment = try #require(body["attachments"]?.array?.first)
            #expect(body["type"] == "message" && attachment["contentType"] == "application/vnd.microsoft.card.adaptive")
            #expect(attachment[path: "content", "actions"]?.array?.first?["url"]?.string == Self.page)
        case .dingTalk, .weCom:
            let content = try #require(body[path: "text", "content"]?.string)
            #expect(body["msgtype"] == "text" && content.hasPrefix(title) && content.hasSuffix("\n" + Self.page))
        case .feishu:
            #expect(body["msg_type"] == "interactive" && body[path: "card", "header", "template"] == "red")
            #expect(Self.texts(in: body).contains { $0 == ("button", Self.page) })
        }
        #expect(body.json.contains("Run `lodestone recover orders`.") && body.json.contains("Lodestone"))
    }

    @Test("A text of a user stands only where it is no markup", arguments: ChatService.allCases)
    func inert(service: ChatService) throws {
        let key = "KEY <!channel> <@all> <at id=all></at> <a href=x> [a](http://b) {{DATE(x)}} <\u{301}& 1 < 2"
        let texts = Self.texts(in: Self.body(try Self.message([key]), service)).filter { $0.text.contains("KEY") }
        #expect(!texts.isEmpty)
        for (type, text) in texts {
            switch service {
            case .slack: #expect(type == "plain_text" || !text.utf8.contains { "<>".utf8.contains($0) }, "\(text)")
            case .teams: #expect(type == "TextRun" && !text.contains("{{"), "\(type): \(text)")
            case .dingTalk, .weCom, .feishu:
                #expect(type == (service == .feishu ? "plain_text" : "text"))
                #expect(!["<@", "<a", "</"].contains { text.contains($0) } && text.contains("1 < 2"), "\(text)")
            }
        }
    }

    @Test("A long message keeps the limits, the link and its first problem", arguments: ChatService.allCases)
    func limits(service: ChatService) throws {
        let remedy = "Run `lodestone compact \(String(repeating: "x", count: 700))`."
        for text in ["it is broken", String(repeating: "键\"", count: 2000)] {
            let body = Self.body(try Self.message(Array(repeating: text, count: 60), remedy: remedy), service)
            let all = Self.texts(in: body).map(\.text).joined(separator: "\n")
            #expect(body.jsonBytes.count < 20_000 && body["blocks"]?.array?.count ?? 0 <= 50)
            #expect(service != .weCom || body[path: "text", "content"]?.string?.utf8.count ?? .max <= 2048)
            let shown = all.ranges(of: "Critical: ").count
            #expect(all.contains("Critical: orders: ") && all.contains("Problems that are not shown: \(60 - shown)."))
            #expect(all.contains("https://etcd.example.com/ui/") && !all.contains("#/clusters"))
            #expect(!all.contains("lodestone compact"), "a command is never cut off")
        }
    }

    // The expected signatures come from Python's hmac, by the sample code in the documentation of both services.
    @Test("DingTalk gets its signature in the URL, and Feishu in the body")
    func signatures() {
        let message = Notification(testOf: "on-call", at: NotifierDesk.start)
        let dingTalk = ChatRequest(message, to: .dingTalk, at: "http://127.0.0.1:1/send?access_token=a", key: "SECabc")
        #expect(
            dingTalk.url
                == "http://127.0.0.1:1/send?access_token=a&timestamp=1795237200000&sign=iRtXpJwvTkALt%2BDhi8HoyOPNWxsgeTzVZfaI4kbd2H4%3D"
        )
        let feishu = ChatRequest(message, to: .feishu, at: "http://127.0.0.1:1/hook", key: "SECabc")
        #expect(
            feishu.body["timestamp"] == "1795237200"
                && feishu.body["sign"] == "VdaeMWia80VGVnqxPdNzUN8F87pWDrCf2V89pjOCSd0=")
    }

    @Test(
        "Only the confirmation of a service counts as a delivery",
        arguments: [
            (ChatService.slack, "ok", true), (.slack, "invalid_blocks", false), (.slack, "<html>Log in", false),
            (.teams, "", true), (.teams, "1", true),
            (.teams, "Microsoft Teams endpoint returned HTTP error 429", false),
            (.dingTalk, #"{"errcode":0,"errmsg":"ok"}"#, true), (.dingTalk, #"{"errcode":310000}"#, false),
            (.weCom, #"{"errcode":45009,"errmsg":"api freq out of limit"}"#, false), (.weCom, "", false),
            (.feishu, #"{"code":0,"msg":"success"}"#, true), (.feishu, #"{"StatusCode":0}"#, true),
            (.feishu, #"{"code":19021,"msg":"sign match fail"}"#, false),
        ])
    func answers(service: ChatService, body: String, isConfirmed: Bool) {
        #expect(ReceiverAnswer(text: body).confirms(service) == isConfirmed)
    }

    @Test("Released receivers get links only with dashboardURL")
    func links() throws {
        var spec = NotifierDesk().spec
        #expect(DashboardLink(for: spec, controller: "https://a:7420") == nil)
        for url in ["https://b/x", "https://b/x/", "https://b/x/ui", "https://b/x/ui/"] {
            spec.dashboardURL = url
            #expect(DashboardLink(for: spec, controller: "https://a:7420")?.base == "https://b/x/ui/")
        }
        (spec.webhook, spec.slack, spec.dashboardURL) = (nil, ChatReceiver(), "")
        #expect(DashboardLink(for: spec, controller: "https://a:7420")?.base == "https://a:7420/ui/")
        #expect(DashboardLink(for: spec, controller: "https://0.0.0.0:7420") == nil)
        var message = try Self.message(["it is broken"])
        #expect(message.text.hasSuffix("Dashboard: \(Self.page)\n"))
        #expect(message.alerts.array?.first?["generatorURL"]?.string == Self.page)
        message.dashboard = nil
        #expect(message.webhook["externalURL"] == "" && !message.webhook.json.contains("generatorURL"))
    }

    // MARK: PagerDuty

    private static func pagerDutyDesk() -> NotifierDesk {
        NotifierDesk { spec in
            (spec.webhook, spec.pagerDuty, spec.sendResolved) = (nil, PagerDutyReceiver(), false)
            (spec.criticalDelay, spec.warningDelay) = (.zero, .zero)
        }
    }

    @Test("A problem is one alert of PagerDuty; it pages again when it becomes critical, and its end resolves it")
    func incidents() throws {
        var desk = Self.pagerDutyDesk()
        var open: [String: Value] = [:]
        func round(_ seconds: Int64, _ severity: Severity?) throws -> [Value] {
            try #require(
                desk.round(seconds, severity.map { [NotifierDesk.problem("orders", "NoSpace", $0)] } ?? []) != nil)
            let events = PagerDutyEvents(message: try #require(desk.message), uid: "1", routingKey: "key")
            for event in events.message.items.flatMap(events.events) {
                let key = try #require(event["dedup_key"]?.string)
                open[key] = event["event_action"] == "trigger" ? event[path: "payload", "severity"] : nil
            }
            return Array(open.values)
        }
        #expect(try round(0, .warning) == ["warning"])
        let first = Set(open.keys)
        #expect(try round(5 * 3600, .warning) == ["warning"] && Set(open.keys) == first)
        #expect(try round(6 * 3600, .critical) == ["critical"] && Set(open.keys) != first)
        #expect(try round(7 * 3600, nil) == [])
    }

    @Test("PagerDuty gets many problems in parts, critical ones first, and repeats end")
    func parts() {
        var desk = Self.pagerDutyDesk()
        let problems = (0..<70).map { NotifierDesk.problem("c\($0)", "NoSpace", $0 < 60 ? .warning : .critical) }
        var counts: [Int] = []
        for seconds: Int64 in [0, 30, 60, 120, 14_460, 14_520, 14_580] {
            counts.append(desk.round(seconds, problems) == nil ? 0 : desk.message?.items.count ?? -1)
            if seconds == 0 { #expect(desk.message?.items.count { $0.alert.severity == .critical } == 10) }
        }
        #expect(counts == [50, 0, 20, 0, 50, 20, 0])
    }
}
