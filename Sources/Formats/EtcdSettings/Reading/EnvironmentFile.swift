/// Reads a file of variables as systemd does (`EnvironmentFile` in systemd.exec).
///
/// It is no shell script: `export` makes a line invalid, `$NAME` is not replaced, and `#` after a value belongs to it.
enum EnvironmentFile {
    private typealias Letters = ArraySlice<TracedText.Letter>

    /// The variables; the last value of each counts.
    static func variables(_ file: SettingsFile) -> [String: TracedText] {
        var variables: [String: TracedText] = [:]
        var rest: Letters = TracedText(file).letters[...]
        while !rest.isEmpty {
            rest.take(while: \.isBlank)
            let isComment: Bool = ["#", ";"].contains(rest.first?.symbol)
            let name: String = TracedText(rest.take { !$0.isLineEnd && (isComment || $0 != "=") }.stripped).string
            guard let sign = rest.take("=") else { continue }
            let value: TracedText = value(after: sign, &rest)
            if name.isVariableName { variables[name] = value }
        }
        return variables
    }

    /// Takes parts in quotes, and then the rest of the line, in which quotes have no meaning.
    private static func value(after sign: TracedText.Letter, _ rest: inout Letters) -> TracedText {
        var value: TracedText = TracedText(slot: sign.origin?.end)
        var isAfterBlank: Bool = false
        while true {
            isAfterBlank = !rest.take { $0.isBlank && !$0.isLineEnd }.isEmpty
            guard let quote = rest.take("\"") ?? rest.take("'") else { break }
            value.slot = quote.origin?.end
            value.letters += quote.symbol == "'" ? rest.take { $0 != "'" } : doubleQuoted(&rest)
            rest.take(quote.symbol)
        }
        var blanks: [TracedText.Letter] = []
        var hash: FileSpan?
        while let letter = rest.popFirst(), !letter.symbol.isLineEnd {
            guard !letter.symbol.isBlank else {
                blanks.append(letter)
                continue
            }
            if letter.symbol == "#", isAfterBlank || !blanks.isEmpty { hash = hash ?? letter.origin }
            value.letters += blanks
            blanks = []
            isAfterBlank = false
            if letter.symbol != "\\" {
                value.letters.append(letter)
            } else if let next = rest.popFirst(), !next.symbol.isLineEnd {
                value.letters.append(letter.through(next, meaning: next.byte))
            }
        }
        value.remark = hash?.through(value.letters.last?.origin)
        return value
    }

    private static func doubleQuoted(_ rest: inout Letters) -> Letters {
        var letters: Letters = []
        while true {
            letters += rest.take { $0 != "\"" && $0 != "\\" }
            guard let backslash = rest.take("\\"), let next = rest.popFirst() else { return letters }
            if "\"\\`$".unicodeScalars.contains(next.symbol) {
                letters.append(backslash.through(next, meaning: next.byte))
            } else if next.symbol != "\n" {
                letters += [backslash, next]
            }
        }
    }
}
