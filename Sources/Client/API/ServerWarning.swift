import Model
import Transport

/// A warning that the controller sends with a successful answer, in a header `Warning: 299 - "text"` (RFC 7234, 5.5).
enum ServerWarning {
    static func all(in head: HTTPClientHead) -> [APIWarning] {
        head.headers.filter { $0.name.lowercased() == "warning" }.map { warning(in: $0.value) }
    }

    static func warning(in value: String) -> APIWarning {
        let agent: Substring = value.split(separator: " ", maxSplits: 2).dropFirst().first ?? ""
        return APIWarning(text(of: value), agent: APIWarning.Agent(rawValue: String(agent)) ?? .unnamed)
    }

    /// The text between the quotes, without the backslashes that protect quotes and backslashes in it.
    static func text(of value: String) -> String {
        guard let start = value.firstIndex(of: "\"") else { return value }
        var text = ""
        var isProtected = false
        for character in value[value.index(after: start)...] {
            if !isProtected, character == "\\" {
                isProtected = true
                continue
            }
            if !isProtected, character == "\"" { break }
            text.append(character)
            isProtected = false
        }
        return text
    }
}
