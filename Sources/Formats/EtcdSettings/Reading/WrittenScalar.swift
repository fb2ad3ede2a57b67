import Manifests

/// A scalar of a YAML file as Go's parser reads it, which follows YAML 1.1: `yes` is true, and `010` is 8.
struct WrittenScalar: Sendable {
    enum Meaning: Equatable {
        case null
        case boolean(Bool)
        case integer(Int64)
        case fraction(Double)
        case text
    }

    let text: String
    let meaning: Meaning
    /// The scalar with its quotes, without anchor and tag.
    let span: FileSpan
    /// The alias by which it is repeated here.
    let alias: FileSpan?

    /// Reads a value; nil for a list or an object.
    init?(_ tree: YAMLTree, in file: SettingsFile) {
        guard case .scalar(let text, let isPlain) = tree.content else { return nil }
        self.text = text
        meaning = isPlain ? Self.meaning(ofPlain: text) : .text
        var written: ArraySlice<UInt8> = file.text[tree.range]
        while ["&", "!"].contains(written.first.map(Unicode.Scalar.init)) {
            written = written.drop { !Unicode.Scalar($0).isBlank }.drop { Unicode.Scalar($0).isBlank }
        }
        span = FileSpan(file: file, range: written.indices)
        alias = tree.alias.map { FileSpan(file: file, range: $0) }
    }

    /// Whether it follows `|` or `>`.
    var isBlock: Bool { ["|", ">"].contains(span.bytes.first.map(Unicode.Scalar.init)) }

    /// The text with the place of each byte; after an escape sequence for a character, the places are unknown.
    var traced: TracedText {
        let quote: Int = span.quote.utf8.count
        var rest: ArraySlice<UInt8> = isBlock ? span.bytes.drop { $0 != 10 }.dropFirst() : span.bytes.dropFirst(quote)
        let slot: FileSpan = FileSpan(file: span.file, range: rest.startIndex..<rest.startIndex)
        let letters: [TracedText.Letter] = text.utf8.map { byte in
            // Indentation, backslashes and doubled quotes are not a part of the text, and a line break can be a space.
            func fits(_ other: UInt8) -> Bool { other == byte || byte == 32 && other == 10 }
            rest = rest.drop { !fits($0) && " \t\r\n\\'".utf8.contains($0) }
            guard rest.first.map(fits) == true else {
                rest = []
                return TracedText.Letter(byte: byte, reference: alias)
            }
            defer { rest.removeFirst() }
            let origin: FileSpan = FileSpan(file: span.file, range: rest.startIndex..<rest.startIndex + 1)
            return TracedText.Letter(byte: byte, origin: origin, reference: alias)
        }
        return TracedText(letters: letters, slot: slot)
    }

    static func meaning(ofPlain text: String) -> Meaning {
        func isOne(of words: String...) -> Bool {
            words.contains { [$0, $0.uppercased(), $0.prefix(1).uppercased() + $0.dropFirst()].contains(text) }
        }
        if isOne(of: "", "~", "null") { return .null }
        if isOne(of: "true", "yes", "y", "on") { return .boolean(true) }
        if isOne(of: "false", "no", "n", "off") { return .boolean(false) }
        if let number = EtcdFlags.integer(text) { return .integer(number) }
        let isNumeric: Bool = text.first != "_" && text.allSatisfy { "0123456789_.eE+-".contains($0) }
        return isNumeric ? Double(text.filter { $0 != "_" }).map(Meaning.fraction) ?? .text : .text
    }
}
