/// Reads the simple commands of a script that `sh -c` gets.
///
/// It runs nothing, so `$(command)` stays as it is written, and is marked as unknown.
struct ShellScript {
    private var rest: ArraySlice<TracedText.Letter>

    init(_ text: TracedText) { rest = text.letters[...] }

    /// The words of the next command, without its redirections; nil after the last one.
    mutating func command(with variables: [String: TracedText]) -> [TracedText]? {
        guard !rest.isEmpty else { return nil }
        var words: [TracedText] = []
        while true {
            rest.take { $0 == " " || $0 == "\t" }
            if rest.first?.symbol == "#" { rest.take { $0 != "\n" } }
            guard let next = rest.first?.symbol, !"\n;&|()".unicodeScalars.contains(next) else {
                rest = rest.dropFirst()
                return words
            }
            let isRedirection: Bool = ["<", ">"].contains(rest.first { !("0"..."9").contains($0.symbol) }?.symbol)
            if isRedirection {
                rest.take { ("0"..."9").contains($0) }
                rest.take { "<>& ".unicodeScalars.contains($0) }
            }
            let found: [TracedText] = word(with: variables)
            if !isRedirection { words += found }
        }
    }

    /// Takes one word; a variable outside quotes can make several of it, or none.
    private mutating func word(with variables: [String: TracedText]) -> [TracedText] {
        var words: [TracedText] = []
        var word: TracedText = TracedText()
        var hasQuotes: Bool = false
        var quote: Unicode.Scalar?
        while let letter = rest.first, quote != nil || !" \t\n;&|()<>".unicodeScalars.contains(letter.symbol) {
            rest.removeFirst()
            if letter.symbol == quote {
                quote = nil
            } else if quote == nil, letter.symbol.isQuote {
                quote = letter.symbol
                hasQuotes = true
                word.slot = letter.origin?.end
            } else if quote == "'" {
                word.letters.append(letter)
            } else if letter.symbol == "\\", let next = rest.first,
                quote == nil || "\"\\`$\n".unicodeScalars.contains(next.symbol)
            {
                rest.removeFirst()
                if next.symbol != "\n" { word.letters.append(letter.through(next, meaning: next.byte)) }
            } else if letter.symbol == "$", let value = variable(after: letter, in: variables) {
                word.slot = value.slot
                let isWhole: Bool = quote != nil || word.assignment?.name.isVariableName == true
                for part in value.letters {
                    guard !isWhole, part.symbol.isBlank else {
                        word.letters.append(part)
                        continue
                    }
                    if !word.letters.isEmpty { words.append(word) }
                    word = TracedText()
                }
            } else {
                let isExpanded: Bool =
                    letter.symbol == "`" || letter.symbol == "$" && rest.first?.symbol.isBlank == false
                word.letters += [isExpanded ? letter.unknown : letter] + substitution(after: letter)
            }
        }
        return word.letters.isEmpty && !hasQuotes ? words : words + [word]
    }

    /// Takes `NAME`, `{NAME}` or `{NAME:-DEFAULT}`, and returns the value; nil if none of them follows.
    private mutating func variable(after dollar: TracedText.Letter, in variables: [String: TracedText]) -> TracedText? {
        var ahead: ArraySlice<TracedText.Letter> = rest
        let hasBraces: Bool = ahead.take("{") != nil
        let name: ArraySlice<TracedText.Letter> = ahead.take(while: \.isInName)
        // bash sets this variable itself.
        if TracedText(name).string == "HOSTNAME", variables["HOSTNAME"] == nil { return nil }
        var value: TracedText = variables[TracedText(name).string] ?? TracedText()
        if hasBraces, ahead.take(":") != nil {
            guard ahead.take("-") != nil else { return nil }
            let fallback: TracedText = TracedText(ahead.take { $0 != "}" })
            if value.letters.isEmpty { value = fallback }
        }
        guard !name.isEmpty, let last = hasBraces ? ahead.take("}") : name.last else { return nil }
        rest = ahead
        return value.referred(from: dollar, to: last)
    }

    /// Takes the rest of `$(command)` or of a command in backticks; nothing after another letter.
    private mutating func substitution(after letter: TracedText.Letter) -> [TracedText.Letter] {
        if letter.symbol == "`" { return rest.take { $0 != "`" } + [rest.popFirst()].compactMap(\.self) }
        guard letter.symbol == "$", rest.first?.symbol == "(" else { return [] }
        var taken: [TracedText.Letter] = []
        var depth: Int = 0
        while let next = rest.popFirst() {
            taken.append(next)
            depth += next.symbol == "(" ? 1 : next.symbol == ")" ? -1 : 0
            if depth == 0 { break }
        }
        return taken
    }
}
