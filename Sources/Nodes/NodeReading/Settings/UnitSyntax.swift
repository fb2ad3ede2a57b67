import Model

/// Reads the texts of systemd: units (systemd.syntax) and files of variables (`EnvironmentFile` in systemd.exec).
enum UnitSyntax {
    /// The assignments in the section `[Service]`, in their order.
    static func service(_ bytes: [UInt8]) -> [(name: String, value: String)] {
        var section: String = ""
        return lines(bytes, joiner: " ").compactMap { line in
            if line.hasPrefix("[") { section = line }
            return section == "[Service]" ? assignment(line) : nil
        }
    }

    /// The variables of a file; the last value of each counts.
    static func variables(_ bytes: [UInt8]) -> [String: String] {
        var variables: [String: String] = [:]
        var rest: ArraySlice<String> = lines(bytes, joiner: "")[...]
        while let line = rest.popFirst() {
            guard let (name, text) = assignment(line) else { continue }
            guard let quote = text.first, quote == "\"" || quote == "'" else {
                variables[name] = text
                continue
            }
            var whole: String = text
            while !whole.dropFirst().contains(quote), let more = rest.popFirst() { whole += "\n\(more)" }
            variables[name] = words(whole).first
        }
        return variables
    }

    /// The words of a line, without their quotes.
    static func words(_ line: String) -> [String] {
        var (words, word, quote): ([String], String?, Character?) = ([], nil, nil)
        var rest: Substring = line[...]
        while let letter = rest.popFirst() {
            if letter == quote {
                quote = nil
            } else if quote == nil, letter == "\"" || letter == "'" {
                (quote, word) = (letter, word ?? "")
            } else if quote == nil, letter.isWhitespace {
                if let word { words.append(word) }
                word = nil
            } else {
                word = (word ?? "") + String(letter == "\\" ? rest.popFirst() ?? letter : letter)
            }
        }
        return words + [word].compactMap(\.self)
    }

    /// The words of a command: `${NAME}` stays in its word, and `$NAME` can become several words or none.
    static func command(_ line: String, with variables: [String: String]) -> [String] {
        words(line).flatMap { word -> [String] in
            if word.hasPrefix("$"), !word.hasPrefix("${") { return words(variables[String(word.dropFirst())] ?? "") }
            let parts: [Substring] = word.split(separator: "${", omittingEmptySubsequences: false)
            let filled: [String] = parts.dropFirst().map { part in
                let name: Substring = part.prefix { $0 != "}" }
                return (variables[String(name)] ?? "") + part.dropFirst(name.count + 1)
            }
            return [String(parts.first ?? "") + filled.joined()]
        }
    }

    static func assignment(_ text: String) -> (name: String, value: String)? {
        text.firstIndex(of: "=").map { (String(text[..<$0]).trimmed, String(text[$0...].dropFirst()).trimmed) }
    }

    /// The lines without comments; a line that ends in a backslash continues.
    private static func lines(_ bytes: [UInt8], joiner: String) -> [String] {
        var (lines, open): ([String], String) = ([], "")
        let text: String = String(decoding: SavedText.utf8(bytes), as: UTF8.self)
        for part in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline) {
            let line: String = String(part).trimmed
            guard !line.hasPrefix("#"), !line.hasPrefix(";") else { continue }
            if line.hasSuffix("\\") {
                open += String(part.prefix(while: \.isWhitespace)) + String(line.dropLast()) + joiner
            } else {
                lines.append((open + part).trimmed)
                open = ""
            }
        }
        return lines + [open.trimmed]
    }
}
