import Model
import Transport

/// Warnings in the headers of a successful response, which `kubectl` prints (RFC 7234, 5.5; code 299 is
/// "miscellaneous").
enum WarningHeaders {
    /// The largest size of all warnings in bytes; headers share the memory of the connection.
    private static let limit = 1_024
    /// The largest size of one warning in bytes.
    private static let lengthLimit = 256

    /// Returns the headers; if there are too many warnings, the last header has the number of the missing ones.
    static func headers(_ warnings: [APIWarning]) -> [HTTPServerField] {
        var headers: [HTTPServerField] = []
        var room = limit
        for (index, warning) in warnings.enumerated() {
            let text = quoted(warning.text)
            // 19 bytes for the header's name, its code and the line end.
            let size = warning.agent.rawValue.utf8.count + text.utf8.count + 19
            guard size <= room else {
                headers.append(header(.unnamed, "and \(warnings.count - index) more"))
                break
            }
            room -= size
            headers.append(header(warning.agent, text))
        }
        return headers
    }

    private static func header(_ agent: APIWarning.Agent, _ text: String) -> HTTPServerField {
        HTTPServerField("Warning", "299 \(agent.rawValue) \"\(text)\"")
    }

    private static func quoted(_ warning: String) -> String {
        var text = ""
        for character in warning.utf8.count <= lengthLimit ? warning[...] : warning.prefix(lengthLimit / 4) + "…" {
            if character == "\"" || character == "\\" {
                text.append("\\")
            }
            text.append(character)
        }
        return text
    }
}
