/// Reads the lists that `systemctl show` prints.
package enum UnitWords {
    /// The items; one with special characters is in double quotes, with the escapes of a shell and of C.
    package static func list(_ text: String) -> [String] {
        var items: [String] = []
        var rest: Substring = text.drop { $0 == " " }
        while let first = rest.first {
            if first == "\"" {
                rest.removeFirst()
                items.append(quoted(&rest))
            } else {
                items.append(String(rest.prefix { $0 != " " }))
                rest = rest.drop { $0 != " " }
            }
            rest = rest.drop { $0 == " " }
        }
        return items
    }

    /// Takes the text up to the closing quote.
    private static func quoted(_ rest: inout Substring) -> String {
        let controls: [Character: Character] = ["n": "\n", "t": "\t", "r": "\r"]
        var item: String = ""
        while let letter = rest.popFirst(), letter != "\"" {
            let escaped: Character? = letter == "\\" ? rest.popFirst() : nil
            item.append(escaped.map { controls[$0] ?? $0 } ?? letter)
        }
        return item
    }
}
