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

    /// The words with which services report a failure.
    private static let failures: Set<Substring> = ["error", "fail", "failed", "failure", "invalid", "rejected"]
}
