/// A text that knows where each of its bytes was written.
///
/// The readers remove quotes, join lines and replace variables, and keep these places. An edit therefore needs no
/// parser of its own.
struct TracedText: Sendable {
    /// One byte of the text.
    struct Letter: Sendable {
        var byte: UInt8
        /// The bytes that stand for it; nil if it is not from a file.
        var origin: FileSpan?
        /// The variable or alias by which it came here; nil if it is written in place.
        var reference: FileSpan?
        /// Whether it stands for a value that only the start reveals, such as `$(hostname)`.
        var isUnknown: Bool = false

        /// The byte as a character, for comparisons with ASCII.
        var symbol: Unicode.Scalar { Unicode.Scalar(byte) }
        /// The bytes that stand for it where it is used.
        var use: FileSpan? { reference ?? origin }

        /// The byte for which this letter and those up to a later one stand, as in an escape sequence.
        func through(_ last: Letter, meaning byte: UInt8) -> Letter {
            Letter(byte: byte, origin: origin?.through(last.origin), reference: reference, isUnknown: isUnknown)
        }

        var unknown: Letter { Letter(byte: byte, origin: origin, reference: reference, isUnknown: true) }
    }

    var letters: [Letter] = []
    /// Where a text would be written in place of an empty one.
    var slot: FileSpan?
    /// The last letters, if they were meant as a comment in a file that has no comments after values.
    var remark: FileSpan?

    var string: String { String(decoding: letters.map(\.byte), as: UTF8.self) }
    var isUnknown: Bool { letters.contains(where: \.isUnknown) }

    /// The parts before and after the first `=`; nil if there is none.
    var assignment: (name: String, value: TracedText)? {
        guard let index = letters.firstIndex(where: { $0.symbol == "=" }) else { return nil }
        let sign: FileSpan? = letters[index].origin?.end
        return (
            TracedText(letters[..<index]).string,
            TracedText(letters: Array(letters[(index + 1)...]), slot: sign?.through(slot) == nil ? sign : slot)
        )
    }

    /// The same text where the letters from `first` to `last` refer to it.
    func referred(from first: Letter, to last: Letter) -> TracedText {
        let reference: FileSpan? = first.use?.through(last.use)
        return TracedText(
            letters: letters.map {
                Letter(byte: $0.byte, origin: $0.origin, reference: reference, isUnknown: $0.isUnknown)
            },
            slot: slot ?? reference)
    }

    static func += (left: inout TracedText, right: TracedText) {
        left.letters += right.letters
        left.slot = right.slot ?? left.slot
    }
}

extension TracedText {
    /// A text that is not from a file.
    init(_ text: String) { self.init(letters: text.utf8.map { Letter(byte: $0) }) }

    init(_ letters: ArraySlice<Letter>) { self.init(letters: Array(letters)) }

    /// The whole text of a file.
    init(_ file: SettingsFile) {
        self.init(
            letters: file.text.enumerated().map { Letter(byte: $1, origin: FileSpan(file: file, range: $0..<$0 + 1)) })
    }
}

extension ArraySlice<TracedText.Letter> {
    /// Removes and returns the first letters, as long as they fit.
    @discardableResult
    mutating func take(while fits: (Unicode.Scalar) -> Bool) -> Self {
        let taken: Self = prefix { fits($0.symbol) }
        self = dropFirst(taken.count)
        return taken
    }

    /// Removes and returns the first letter if it is this one.
    @discardableResult
    mutating func take(_ symbol: Unicode.Scalar) -> Element? { first?.symbol == symbol ? popFirst() : nil }

    /// The letters without white space at both ends.
    var stripped: Self {
        var rest: Self = drop { $0.symbol.isBlank }
        while rest.last?.symbol.isBlank == true { rest.removeLast() }
        return rest
    }
}

extension Unicode.Scalar {
    var isLineEnd: Bool { self == "\n" || self == "\r" }
    var isBlank: Bool { self == " " || self == "\t" || isLineEnd }
    var isQuote: Bool { self == "\"" || self == "'" }
    /// Whether it can be a part of a variable's name.
    var isInName: Bool { isASCII && (properties.isAlphabetic || ("0"..."9").contains(self) || self == "_") }
}

extension String {
    var isVariableName: Bool { first?.isNumber == false && unicodeScalars.allSatisfy(\.isInName) }
}
