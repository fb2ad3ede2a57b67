/// An element of an XML answer: its name, its text and its children.
struct XMLNode: Equatable {
    /// The name without a namespace prefix.
    var name: String
    /// The text directly inside the element, without whitespace at its start and end.
    var text = ""
    /// The elements inside, in order.
    var children: [XMLNode] = []

    /// The text of the first child with a name; nil if there is none.
    subscript(name: String) -> String? { child(name)?.text }

    /// The first child with a name.
    func child(_ name: String) -> XMLNode? { children.first { $0.name == name } }

    func all(_ name: String) -> [XMLNode] { children.filter { $0.name == name } }

    /// Escapes a text for use between tags.
    static func escaped(_ text: String) -> String {
        var escaped = ""
        for character in text.unicodeScalars {
            switch character {
            case "&": escaped += "&amp;"
            case "<": escaped += "&lt;"
            case ">": escaped += "&gt;"
            case "\"": escaped += "&quot;"
            default: escaped.unicodeScalars.append(character)
            }
        }
        return escaped
    }
}
