import Model

/// The content of a chat message as plain text, before it gets the markup of a service.
struct ChatText: Sendable, Equatable {
    /// The largest number of problems in a message; Slack takes 50 blocks.
    static let mostProblems: Int = 20
    /// The largest size of a line in bytes, so that the first problem also fits into a message of WeCom.
    private static let longestLine: Int = 600

    /// The subject.
    let title: String
    /// The highest severity of the open problems; nil if all have ended, and for a test.
    let severity: Severity?
    /// The URL of a page of the dashboard.
    let link: String?
    /// One paragraph for each problem that is shown.
    private(set) var paragraphs: [String]
    private let problemCount: Int
    private let ending: String

    init(_ message: Notification) {
        title = message.subject.clipped(toBytes: 150)
        severity = message.items.filter { !$0.isEnded }.map(\.alert.severity).max()
        link = message.link
        paragraphs = message.isTest ? [message.testText] : message.items.prefix(Self.mostProblems).map(Self.paragraph)
        problemCount = message.items.count
        let standing = message.standing.isEmpty ? "" : "Other problems that are still open: \(message.standing.count). "
        // Robots of DingTalk and Feishu can require a keyword. Every message has "Lodestone".
        ending = "\(standing)Sent by the Lodestone notifier \"\(message.notifier)\" at \(message.time)."
    }

    /// The last line: the number of problems that are not shown, and the sender.
    var footer: String {
        let rest = problemCount - paragraphs.count
        return (rest > 0 ? "Problems that are not shown: \(rest). Run `lodestone report`. " : "") + ending
    }

    /// Removes the least severe problem; false if none is left.
    mutating func shorten() -> Bool { paragraphs.popLast() != nil }

    private static func paragraph(_ item: Notification.Item) -> String {
        var item = item
        // A command that is cut off could do something else.
        if item.finding?.remedy.utf8.count ?? 0 > longestLine - 2 {
            item.finding?.remedy = "Run `lodestone report` for the remedy."
        }
        return Notification.lines(item).filter { !$0.isEmpty }
            .map { String($0.drop { $0 == " " }).clipped(toBytes: longestLine) }.joined(separator: "\n")
    }
}

extension String {
    /// The text in at most `limit` bytes of UTF-8; one that is cut ends with `...`.
    func clipped(toBytes limit: Int) -> String {
        guard utf8.count > limit else { return self }
        var room = limit - 3
        let kept = prefix { character in
            room -= character.utf8.count
            return room >= 0
        }
        return kept + "..."
    }
}
