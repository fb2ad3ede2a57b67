import FoundationEssentials

extension String {
    /// The text of a file in UTF-8, without byte-order marks at the start of its lines, where joined files have them.
    ///
    /// Nil for other bytes. That includes zero bytes, because UTF-16 without a mark passes as UTF-8.
    package init?(utf8File bytes: [UInt8]) {
        guard bytes.position(of: 0) == nil else { return nil }
        let hasMark: Bool = bytes.position(of: 0xEF) != nil
        self.init(bytes: hasMark ? bytes.replacing("\n\u{FEFF}".utf8, with: [10]) : bytes, encoding: .utf8)
    }

    /// The text without white space at its start and end.
    package var trimmed: String {
        var rest = self[...]
        while rest.first?.isWhitespace == true { rest.removeFirst() }
        while rest.last?.isWhitespace == true { rest.removeLast() }
        return String(rest)
    }
}

extension [String] {
    /// The texts in their order, each once.
    package var distinct: [String] {
        var seen: Set<String> = []
        return filter { seen.insert($0).inserted }
    }
}
