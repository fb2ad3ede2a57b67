/// The value of a flag, and how it is written.
struct FlagSetting: Sendable {
    enum Form: Sendable {
        /// `ETCD_NAME=value`.
        case variable
        /// The word `--name=value`.
        case joined(TracedText)
        /// `--name value`.
        case separate
        /// The word `--name` of a boolean. etcd does not start if a stray value follows it.
        case bare(TracedText, stray: TracedText?)
        /// `name: value`.
        case entry(WrittenScalar)
        /// `name: [a, b]`.
        case list(FileSpan)
    }

    let value: TracedText
    let form: Form

    /// Whether a package sets the variable, which the administrator's files then override.
    var isPackagedVariable: Bool {
        guard case .variable = form else { return false }
        return (value.letters.first?.origin ?? value.slot)?.file.isPackaged ?? false
    }

    /// The ways to give the flag another value, the smallest first.
    func edits(setting name: String, to new: String) -> [[Splice]] {
        switch form {
        case .variable, .separate: return edits(to: new)
        case .joined(let word):
            // In brackets of YAML, a word with a comma needs quotes.
            return edits(to: new)
                + Spelling.ofText("--\(name)=\(new)", quote: "'").compactMap {
                    Splice.replacing(word.letters.map(\.use), with: $0)
                }
        case .bare(let word, let stray):
            guard let end = word.letters.last?.origin?.end else { return [] }
            let joined: Splice = Splice(span: end, text: "=\(new)")
            guard let stray else { return [[joined]] }
            guard let last = stray.letters.last?.use else { return [] }
            // As an element of a list in YAML, the stray value goes with its line.
            let line: FileSpan? = end.endOfLine.through(last.endOfLine)
            return [end.through(last), line].compactMap { $0.map { [joined, Splice(span: $0, text: "")] } }
        case .entry(let scalar): return Self.edits(of: scalar, setting: name, to: new)
        case .list(let span):
            let list: String = "[\(new.split(separator: ",").map { "\"\($0)\"" }.joined(separator: ", "))]"
            return [list, "  \(list)"].map { [Splice(span: span, text: $0)] }
        }
    }

    /// Changes the variable that holds the whole value, or else the place at which the value is put together.
    private func edits(to new: String) -> [[Splice]] {
        let letters: [TracedText.Letter] = value.letters
        let hasOneSource: Bool = letters.allSatisfy { $0.reference == letters.first?.reference }
        let places: [[FileSpan?]] =
            letters.isEmpty ? [[value.slot]] : (hasOneSource ? [letters.map(\.origin)] : []) + [letters.map(\.use)]
        let continued: [String] = continuation.map { [new.replacing(",", with: ",\($0)")] } ?? []
        let spellings: [String] = continued + Spelling.ofWord(new)
        return places.flatMap { spans in spellings.compactMap { Splice.replacing(spans, with: $0) } }
            .map { movedRemark + $0 }
    }

    /// The backslash and the line ending with which the list continues after a comma.
    private var continuation: String? {
        zip(value.letters, value.letters.dropFirst()).lazy.filter { $0.0.symbol == "," }
            .compactMap { $0.0.origin?.end.through($0.1.origin?.start)?.text }
            .first { $0.hasPrefix("\\") && $0.contains(where: \.isNewline) }
    }

    /// A comment after a variable is a part of its value, so it moves to a line of its own.
    private var movedRemark: [Splice] {
        guard let remark = value.remark, let first = value.slot else { return [] }
        return [Splice(span: first.lead.start, text: remark.text + remark.file.newline)]
    }

    private static func edits(of scalar: WrittenScalar, setting name: String, to new: String) -> [[Splice]] {
        let span: FileSpan = scalar.alias ?? scalar.span
        let spellings: [String] = Spelling.ofEntry(new, for: name, quote: span.quote)
        guard scalar.isBlock, scalar.alias == nil else {
            return spellings.map { [Splice(span: span, text: span.range.isEmpty ? " \($0)" : $0)] }
        }
        // The line with "|" or ">" may have a comment, and empty lines at the end belong to the scalar.
        let letters: [FileSpan?] = scalar.traced.letters[...].stripped.map(\.origin)
        return spellings.isEmpty ? [] : [Splice.replacing(letters, with: new)].compactMap(\.self)
    }
}
