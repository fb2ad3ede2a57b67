import Crypto
import Model

/// The request that posts a message to the webhook of a chat service.
///
/// Findings quote texts of users, such as keys. They stand only in elements that a service shows as plain text, so they
/// cannot mention people or hide a link.
struct ChatRequest: Sendable, Equatable {
    /// The URL; for DingTalk it has the signature.
    let url: String
    /// The JSON document.
    let body: Value

    /// Creates the request; problems that do not fit into the service's limit are only counted.
    ///
    /// - Parameters:
    ///   - message: The message.
    ///   - service: The service.
    ///   - url: The URL of the webhook.
    ///   - key: The signing secret of the robot, if it has one.
    init(_ message: Notification, to service: ChatService, at url: String, key: String?) {
        var text = ChatText(message)
        var body = Self.body(text, service)
        while !Self.fits(body, service), text.shorten() { body = Self.body(text, service) }
        var query = ""
        switch (service, key) {
        // open.dingtalk.com, "Customize robot security settings": the secret signs the milliseconds and itself.
        case (.dingTalk, let key?):
            let time = message.time.nanosecondsSinceEpoch / 1_000_000
            let sign = Base64.encode(HMACSHA256.code(of: Array("\(time)\n\(key)".utf8), key: Array(key.utf8)))
            let escaped = sign.replacing("+", with: "%2B").replacing("/", with: "%2F").replacing("=", with: "%3D")
            query = "\(url.contains("?") ? "&" : "?")timestamp=\(time)&sign=\(escaped)"
        // open.feishu.cn, "Custom bot usage guide": the seconds and the secret sign an empty text.
        case (.feishu, let key?):
            let time = message.time.secondsSinceEpoch
            body["timestamp"] = .string("\(time)")
            body["sign"] = .string(Base64.encode(HMACSHA256.code(of: [], key: Array("\(time)\n\(key)".utf8))))
        default: break
        }
        (self.url, self.body) = (url + query, body)
    }

    private static func fits(_ body: Value, _ service: ChatService) -> Bool {
        switch service {
        case .weCom: body[path: "text", "content"]?.string?.utf8.count ?? 0 <= 2048
        // DingTalk and Feishu take 20 kB. Teams takes 28 kB, and counts its own envelope too.
        case .slack, .teams, .dingTalk, .feishu: body.jsonBytes.count <= 12_000
        }
    }

    private static func body(_ text: ChatText, _ service: ChatService) -> Value {
        switch service {
        case .slack: slack(text)
        case .teams: teams(text)
        case .dingTalk, .weCom: robotText(text)
        case .feishu: feishu(text)
        }
    }

    private static let linkTitle: String = "Open the dashboard"

    /// Blocks of Block Kit; `text` is for notifications on phones, and is the only markup with texts of users.
    private static func slack(_ text: ChatText) -> Value {
        func plain(_ text: String) -> Value { ["type": "plain_text", "text": .string(text), "emoji": false] }
        func escaped(_ text: String) -> String {
            text.escaping { $0 == "&" ? "&amp;" : $0 == "<" ? "&lt;" : $0 == ">" ? "&gt;" : nil }
        }
        var blocks: [Value] = [["type": "header", "text": plain(text.title)]]
        blocks += text.paragraphs.map { ["type": "section", "text": plain($0)] }
        if let link = text.link {
            // A button would need an app that answers each click.
            let markup: Value = [
                "type": "mrkdwn", "text": .string("<\(escaped(link))|\(linkTitle)>"), "verbatim": true,
            ]
            blocks.append(["type": "section", "text": markup])
        }
        blocks.append(["type": "context", "elements": [plain(text.footer)]])
        return ["text": .string(escaped(text.title)), "mrkdwn": false, "unfurl_links": false, "blocks": .array(blocks)]
    }

    /// An Adaptive Card, which workflows and the older connectors take; a `TextRun` has no Markdown.
    private static func teams(_ text: ChatText) -> Value {
        func block(_ text: String, _ style: Value = [:], spacing: Value = "Default") -> Value {
            // `{{DATE(...)}}` is a function also in a TextRun.
            let run: Value = [
                "type": "TextRun",
                "text": .string(
                    text.escaping {
                        $0 == "{" ? "{ " : nil
                    } before: {
                        $0 == "{"
                    }),
            ]
            return ["type": "RichTextBlock", "spacing": spacing, "inlines": [run.merging(patch: style)]]
        }
        let colour: Value = text.severity.map { $0 == .critical ? "Attention" : "Warning" } ?? "Good"
        var blocks = [block(text.title, ["weight": "Bolder", "size": "Medium", "color": colour])]
        for paragraph in text.paragraphs {
            blocks += paragraph.split(separator: "\n").enumerated().map { index, line in
                block(String(line), spacing: index == 0 ? "Default" : "None")
            }
        }
        blocks.append(block(text.footer, ["isSubtle": true, "size": "Small"]))
        var card: Value = [
            "$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2",
            "msteams": ["width": "Full"], "body": .array(blocks),
        ]
        card["actions"] = text.link.map {
            [["type": "Action.OpenUrl", "title": .string(linkTitle), "url": .string($0)]]
        }
        return [
            "type": "message",
            "attachments": [
                ["contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": nil, "content": card]
            ],
        ]
    }

    /// A message of the type `text`, because the Markdown of DingTalk and WeCom has no escapes.
    private static func robotText(_ text: ChatText) -> Value {
        let parts = [text.title] + text.paragraphs + [text.footer] + (text.link.map { [$0] } ?? [])
        return ["msgtype": "text", "text": ["content": .string(withoutTags(parts.joined(separator: "\n\n")))]]
    }

    /// A message card.
    private static func feishu(_ text: ChatText) -> Value {
        func plain(_ text: String) -> Value { ["tag": "plain_text", "content": .string(withoutTags(text))] }
        var elements: [Value] = text.paragraphs.map { ["tag": "div", "text": plain($0)] }
        if let link = text.link {
            let button: Value = ["tag": "button", "type": "default", "text": plain(linkTitle), "url": .string(link)]
            elements.append(["tag": "action", "actions": [button]])
        }
        elements.append(["tag": "div", "text": plain(text.footer)])
        let colour: Value = text.severity.map { $0 == .critical ? "red" : "orange" } ?? "green"
        let header: Value = ["template": colour, "title": plain(text.title)]
        return ["msg_type": "interactive", "card": ["header": header, "elements": .array(elements)]]
    }

    /// The text with a wide `<` at the start of each tag: `<@all>`, `<at>` and `<a>` also work in plain text.
    private static func withoutTags(_ text: String) -> String {
        text.escaping {
            $0 == "<" ? "\u{FF1C}" : nil
        } before: {
            $0 == "@" || $0 == "/" || $0.properties.isAlphabetic
        }
    }
}

extension String {
    /// Replaces each Unicode scalar that has an escape and whose successor meets a condition.
    ///
    /// A comparison of characters would miss a `<` with a combining mark.
    fileprivate func escaping(
        _ escape: (Unicode.Scalar) -> String?, before isActive: (Unicode.Scalar) -> Bool = { _ in true }
    ) -> String {
        zip(unicodeScalars, (self + " ").unicodeScalars.dropFirst())
            .map { scalar, next in (isActive(next) ? escape(scalar) : nil) ?? String(scalar) }.joined()
    }
}
