/// Reads the lines and words of a unit of systemd (systemd.syntax, and "Command lines" in systemd.service).
enum UnitSyntax {
    private typealias Letters = ArraySlice<TracedText.Letter>

    /// The texts that systemd divides into words; they differ in what a backslash means.
    enum Dialect {
        /// Escape sequences of C; an unknown one stays.
        case command
        /// Escape sequences of C; an unknown one or an open quote ends the list.
        case assignments
        /// The value of `$NAME`: a backslash protects the next character.
        case variable
    }

    /// The assignments in the section `[Service]`, in their order.
    static func service(_ file: SettingsFile) -> [(name: String, value: TracedText)] {
        var section: String = ""
        return lines(file).compactMap { line in
            if line.first?.symbol == "[" { section = TracedText(line).string }
            guard section == "[Service]", let sign = line.firstIndex(where: { $0.symbol == "=" }) else { return nil }
            return (TracedText(line[..<sign].stripped).string, TracedText(line[(sign + 1)...].stripped))
        }
    }

    /// The words of a text, without their quotes.
    static func words(_ text: TracedText, _ dialect: Dialect) -> [TracedText] {
        var words: [TracedText] = []
        var word: TracedText?
        var quote: Unicode.Scalar?
        var rest: Letters = text.letters[...]
        while let letter = rest.popFirst() {
            if quote == nil, letter.symbol.isBlank {
                if let word { words.append(word) }
                word = nil
                continue
            }
            word = word ?? TracedText()
            if letter.symbol == quote {
                quote = nil
            } else if quote == nil, letter.symbol.isQuote {
                quote = letter.symbol
                word?.slot = letter.origin?.end
            } else if letter.symbol != "\\" {
                word?.letters.append(letter)
            } else if dialect == .variable {
                word?.letters += rest.popFirst().map { [letter.through($0, meaning: $0.byte)] } ?? []
            } else if let meant = escape(after: letter, &rest) {
                word?.letters += meant
            } else if dialect == .command {
                word?.letters += [letter, rest.popFirst()].compactMap(\.self)
            } else {
                return words
            }
        }
        return quote != nil && dialect == .assignments ? words : words + [word].compactMap(\.self)
    }

    /// The words that a word of a command becomes: `${NAME}` stays in its word, and `$NAME` gives several or none.
    static func expanded(_ word: TracedText, with variables: [String: TracedText]) -> [TracedText] {
        var rest: Letters = word.letters[...]
        if let first = rest.first, first.symbol == "$", !["{", "$"].contains(rest.dropFirst().first?.symbol) {
            let value: TracedText = variables[TracedText(rest.dropFirst()).string] ?? TracedText()
            return words(value.referred(from: first, to: rest.last ?? first), .variable)
        }
        var result: TracedText = TracedText(slot: word.slot)
        while let letter = rest.popFirst() {
            var ahead: Letters = rest
            if letter.symbol == "$", let second = rest.take("$") {
                result.letters.append(letter.through(second, meaning: letter.byte))
            } else if letter.symbol == "$", ahead.take("{") != nil,
                case let name = ahead.take(while: { $0 != "}" && $0 != ":" }), let close = ahead.take("}")
            {
                result += (variables[TracedText(name).string] ?? TracedText()).referred(from: letter, to: close)
                rest = ahead
            } else {
                result.letters.append(letter)
            }
        }
        return [result]
    }

    /// The text with the values of specifiers such as `%n`; an unknown one stays, and is marked.
    static func resolved(_ text: TracedText, by specifiers: [Unicode.Scalar: String]) -> TracedText {
        var result: TracedText = TracedText(slot: text.slot)
        var rest: Letters = text.letters[...]
        while let letter = rest.popFirst() {
            guard letter.symbol == "%", let next = rest.first,
                let value = next.symbol == "%" ? "%" : specifiers[next.symbol]
            else {
                result.letters.append(
                    letter.symbol == "%" && rest.first?.symbol.isInName == true ? letter.unknown : letter)
                continue
            }
            result.letters += value.utf8.map { letter.through(next, meaning: $0) }
            rest.removeFirst()
        }
        return result
    }

    /// The lines without comments; a backslash at the end of a line is a space, and continues the line.
    private static func lines(_ file: SettingsFile) -> [Letters] {
        var lines: [Letters] = []
        var open: Letters = []
        var rest: Letters = TracedText(file).letters[...]
        while !rest.isEmpty {
            let line: Letters = rest.take { !$0.isLineEnd }
            let ending: [TracedText.Letter] = [rest.take("\r"), rest.take("\n")].compactMap(\.self)
            guard !["#", ";"].contains(line.stripped.first?.symbol) else { continue }
            if let last = line.last, !line.reversed().prefix(while: { $0.symbol == "\\" }).count.isMultiple(of: 2) {
                open += line.dropLast() + [last.through(ending.last ?? last, meaning: 32)]
            } else {
                lines.append((open + line).stripped)
                open = []
            }
        }
        return lines + [open.stripped]
    }

    /// Takes the rest of an escape sequence, and returns its meaning; nil if it is unknown.
    private static func escape(after backslash: TracedText.Letter, _ rest: inout Letters) -> [TracedText.Letter]? {
        let simple: [Unicode.Scalar: UInt8] = [
            "a": 7, "b": 8, "t": 9, "n": 10, "v": 11, "f": 12, "r": 13, "s": 32, "\"": 34, "'": 39, "\\": 92,
        ]
        guard let kind = rest.first else { return nil }
        if let byte = simple[kind.symbol] { return [backslash.through(rest.removeFirst(), meaning: byte)] }
        let hexadecimal: Int? = ["x": 2, "u": 4, "U": 8][kind.symbol]
        let digits: Letters = hexadecimal.map { rest.dropFirst().prefix($0) } ?? rest.prefix(3)
        guard digits.count == hexadecimal ?? 3, let last = digits.last,
            let number = UInt32(TracedText(digits).string, radix: hexadecimal == nil ? 8 : 16), number > 0,
            let bytes = digits.count < 4
                ? UInt8(exactly: number).map({ [$0] }) : Unicode.Scalar(number).map({ Array($0.utf8) })
        else { return nil }
        rest = rest[digits.endIndex...]
        return bytes.map { backslash.through(last, meaning: $0) }
    }
}
