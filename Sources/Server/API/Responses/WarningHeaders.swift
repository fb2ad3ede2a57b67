import Transport

/// Warnings in the headers of a successful response, which `kubectl` prints (RFC 7234, 5.5; code 299 is
/// "miscellaneous").
enum WarningHeaders {
    /// The largest size of all warnings in bytes; headers share the memory of the connection.
    private static let limit = 1_024
    /// The largest size of one warning in bytes.
    private static let lengthLimit = 256

    /// Returns the headers; if there are too many warnings, the last header has the number of the missing ones.
    static func headers(_ warnings: [String]) -> [HTTPServerField] {
        var headers: [HTTPServerField] = []
        var room = limit
        for (index, warning) in warnings.enumerated() {
            let text = quoted(warning)
            // 20 bytes for the header's name, its code and the line end.
            let size = text.utf8.count + 20
            guard size <= room else {
                headers.append(header("and \(warnings.count - index) more"))
                break
            }
            room -= size
            headers.append(header(text))
        }
        return headers
    }

    private static func header(_ text: String) -> HTTPServerField {
        HTTPServerField("Warning", "299 - \"\(text)\"")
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
