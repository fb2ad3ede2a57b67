/// A message in parts: the first fact as one sentence, and the details that follow it.
struct Headline: Equatable {
    let text: String
    let details: [String]

    /// Other first words can be names, which keep their case.
    private static let openings: Set<Substring> = [
        "no", "none", "only", "the", "all", "new", "one", "many", "much", "check",
    ]

    /// Divides a message at the ends of its sentences and clauses.
    ///
    /// A path in a chain of errors becomes a detail, because it would stand between the problem and its cause.
    init(_ message: String) {
        let parts: [String] = Self.parts(of: message)
        var links: [Substring] = (parts.first ?? "").split(separator: ": ")
        let place: Int? = links.indices.dropFirst().dropLast().first {
            links[$0].contains("/") && !links[$0].contains(" ")
        }
        let location: [String] = place.map { ["Location: \(links.remove(at: $0))"] } ?? []
        text = Self.capitalised(links.joined(separator: ": "))
        details = location + parts.dropFirst().map(Self.capitalised)
    }

    /// The first sentence of a message, whose further sentences give advice.
    static func firstSentence(of message: String) -> String {
        String(message.firstRange(of: ". ").map { message[..<$0.lowerBound] } ?? message[...])
    }

    private static func parts(of message: String) -> [String] {
        var parts: [String] = [""]
        var depth: Int = 0
        var isQuoted: Bool = false
        for character in message {
            if character == "\"" { isQuoted.toggle() }
            if !isQuoted { depth += character == "(" ? 1 : character == ")" ? -1 : 0 }
            let last: Character? = parts[parts.count - 1].last
            if character == " ", depth <= 0, !isQuoted, last == ";" || last == "." {
                parts[parts.count - 1].removeLast()
                parts.append("")
            } else {
                parts[parts.count - 1].append(character)
            }
        }
        return parts.filter { !$0.isEmpty }
    }

    private static func capitalised(_ text: String) -> String {
        openings.contains(text.prefix { $0 != " " }) ? text.prefix(1).uppercased() + text.dropFirst() : text
    }
}
