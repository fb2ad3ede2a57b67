import Model

/// The body with which a receiver answers a message.
///
/// Chat services answer with status 200 although they drop a message, and report the error in the body.
struct ReceiverAnswer {
    let text: String

    /// The beginning of the body, on one line.
    var excerpt: String {
        let line = (try? Value(json: text))?.json[...] ?? text.split(whereSeparator: \.isNewline).first ?? ""
        return line.prefix(200).inert
    }

    /// Whether the body reports an error; a body in an unknown form does not.
    var isError: Bool {
        guard let members = (try? Value(json: text))?.members else {
            let words = text.prefix(200).lowercased().split { !$0.isLetter }
            return words.first.map(Self.failures.contains) ?? false
                || words.joined(separator: " ").contains("delivery failed")
        }
        // Some services have other codes than 0 for a success.
        let isConfirmed = members.contains { name, value in
            ["msg", "message", "errmsg", "status"].contains(name.lowercased())
                && ["ok", "success"].contains(value.string?.lowercased() ?? "")
        }
        return members.contains { name, value in
            switch name.lowercased().filter(\.isLetter) {
            case "ok", "success": value == false
            case "status", "result": value.string.map { Self.failures.contains($0.lowercased()[...]) } ?? false
            case "error", "errors": !value.isVacant && value != false && value != 0 && value != "0" && !isConfirmed
            case "errcode", "errorcode", "errno", "code", "statuscode":
                (value.integer ?? value.string.flatMap { Int64($0) }).map { $0 != 0 && !(200..<300).contains($0) }
                    ?? false && !isConfirmed
            default: false
            }
        }
    }

    /// Whether the body is the one with which a chat service confirms a message.
    ///
    /// Any other body is a failure, such as the login page of a proxy.
    func confirms(_ service: ChatService) -> Bool {
        let document = try? Value(json: text)
        let word = text.filter { !$0.isWhitespace }
        return switch service {
        case .slack: word == "ok"
        // A workflow sends no body, and a connector sends 1.
        case .teams: word.isEmpty || word == "1"
        case .dingTalk, .weCom: document?["errcode"] == 0 || document?["errcode"] == "0"
        case .feishu: (document?["code"] ?? document?["StatusCode"]) == 0
        }
    }

    /// Whether the body is the one with which PagerDuty confirms an event.
    var confirmsEvent: Bool { (try? Value(json: text))?["status"] == "success" }

    /// The answer without the parts of a URL's path and query, or of a key, that can be credentials.
    ///
    /// Error pages often repeat the request.
    func hiding(_ credentials: [String]) -> ReceiverAnswer {
        let parts = credentials.flatMap { $0.split(whereSeparator: "/?&=@".contains) }.filter { $0.utf8.count >= 8 }
        return ReceiverAnswer(text: parts.sorted { $0.count > $1.count }.reduce(text) { $0.replacing($1, with: "***") })
    }

    /// The words with which services report a failure.
    private static let failures: Set<Substring> = ["error", "fail", "failed", "failure", "invalid", "rejected"]
}
