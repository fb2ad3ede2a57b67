import Model
import Store
import Transport

/// Warnings in the headers of a successful response, which `kubectl` prints (RFC 7234, 5.5; code 299 is
/// "miscellaneous").
enum WarningHeaders {
    /// The largest size of all warnings in bytes; headers share the memory of the connection.
    private static let limit = 1_024
    /// The largest size of one warning in bytes.
    private static let lengthLimit = 256

    /// Returns the headers; if there are too many warnings, the last header has the number of the missing ones.
    ///
    /// Each warning begins with the name of its record, because clients print equal warnings only once.
    static func headers(_ warnings: [APIWarning], about record: RecordID? = nil) -> [HTTPServerField] {
        headers(warnings.map { ($0, record) })
    }

    static func headers(_ warnings: [(warning: APIWarning, record: RecordID?)]) -> [HTTPServerField] {
        var headers: [HTTPServerField] = []
        var room = limit
        for (index, (warning, record)) in warnings.enumerated() {
            let name: String = quoted(record.map(label) ?? "")
            let text: String = (warning.isOutline ? "" : name) + quoted(shortened(warning.text))
            // 19 bytes for the header's name, its code and the line end.
            let size = warning.agent.rawValue.utf8.count + text.utf8.count + 19
            guard size <= room else {
                let isOneRecord: Bool = warnings[index...].allSatisfy { $0.record == record }
                headers.append(header(.unnamed, "\(isOneRecord ? name : "")and \(warnings.count - index) more"))
                break
            }
            room -= size
            headers.append(header(warning.agent, text))
        }
        return headers
    }

    private static func label(_ record: RecordID) -> String {
        let namespace: String = ["", "default"].contains(record.namespace) ? "" : "\(record.namespace)/"
        return "\(record.kind.name) \"\(namespace)\(record.name)\": "
    }

    private static func header(_ agent: APIWarning.Agent, _ text: String) -> HTTPServerField {
        HTTPServerField("Warning", "299 \(agent.rawValue) \"\(text)\"")
    }

    private static func shortened(_ warning: String) -> String {
        warning.utf8.count <= lengthLimit ? warning : warning.prefix(lengthLimit / 4) + "…"
    }

    private static func quoted(_ warning: String) -> String {
        var text = ""
        for character in warning {
            if character == "\"" || character == "\\" {
                text.append("\\")
            }
            text.append(character)
        }
        return text
    }
}
