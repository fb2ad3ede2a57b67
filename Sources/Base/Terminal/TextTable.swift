import Model

/// A table of text.
///
/// Each column is as wide as its longest cell.
public struct TextTable: Sendable {
    public struct Cell: Sendable, ExpressibleByStringLiteral {
        package let text: String
        package let style: Paint.Style?
        fileprivate let width: Int

        public init(_ text: String, _ style: Paint.Style? = nil) {
            // As in kubectl, a cell shows only the first line of its text.
            let isPlain: Bool = text.isPrintableASCII()
            self.text = isPlain ? text : String(text.prefix { !$0.isNewline }).printable
            width = isPlain ? text.utf8.count : self.text.displayWidth
            self.style = style
        }

        public init(stringLiteral value: String) { self.init(value) }

        fileprivate func painted(_ paint: Paint) -> String { style.map { paint($0, text) } ?? text }
    }

    /// The fewest columns in which sentences are easy to read.
    private static let narrowestText: Int = 32

    private let headings: [String]
    private let isRightAligned: [Bool]
    private var rows: [[Cell]] = []

    /// Creates a table.
    ///
    /// `rightAligned` has the indices of the columns with numbers.
    public init(_ headings: [String], rightAligned: Set<Int> = []) {
        self.headings = headings
        isRightAligned = headings.indices.map(rightAligned.contains)
    }

    public mutating func add(_ row: [Cell]) {
        rows.append(row)
    }

    public var widths: [Int] {
        var widths: [Int] = headings.map(\.displayWidth)
        for row in rows {
            for column in 0..<min(row.count, widths.count) { widths[column] = max(widths[column], row[column].width) }
        }
        return widths
    }

    /// The lines of the table, the headings first.
    ///
    /// `widths` sets a minimum width for each column. If the paint has a width, the table fits it: first with narrower
    /// gaps, then with a last column that wraps, and at last as several tables that each repeat the first column.
    public func lines(_ paint: Paint, widths minimum: [Int] = [], headings showsHeadings: Bool = true) -> [String] {
        let widths = zip(self.widths, minimum + Array(repeating: 0, count: headings.count)).map { max($0, $1) }
        let all: [[Cell]] = (showsHeadings ? [headings.map { Cell($0, .dim) }] : []) + rows
        func lines(of columns: [Int], gap: Int) -> [String] {
            all.map { line($0, columns, widths, gap: gap, paint) }
        }
        func span(of columns: [Int], gap: Int) -> Int { columns.reduce(-gap) { $0 + widths[$1] + gap } }
        let columns: [Int] = Array(headings.indices)
        guard let wrap = paint.blockWrap, let last = columns.last else { return lines(of: columns, gap: 3) }
        let endsInText: Bool = widths[last] > Self.narrowestText && !isRightAligned[last]
        if let gap = (endsInText ? [3, 2] : [3, 2, 1]).first(where: { span(of: columns, gap: $0) <= wrap.width }) {
            return lines(of: columns, gap: gap)
        }
        // The columns of each table; a text follows the last one.
        var parts: [[Int]] = [[0]]
        for column in columns.dropFirst().dropLast(endsInText ? 1 : 0) {
            let part: [Int] = parts[parts.count - 1]
            if part.count > 1, span(of: part + [column], gap: 2) > wrap.width { parts.append([0]) }
            parts[parts.count - 1].append(column)
        }
        guard endsInText, last > 0, let others = parts.popLast() else { return parts.flatMap { lines(of: $0, gap: 2) } }
        let start: Int = span(of: others, gap: 2) + 2
        let withText: [String] = zip(all, lines(of: others, gap: 2)).flatMap { cells, lead -> [String] in
            guard cells.count > last, !cells[last].text.isEmpty else { return [lead] }
            let text: String = cells[last].painted(paint)
            let padded: String = lead + String(repeating: " ", count: max(0, start - lead.visibleWidth))
            if wrap.width - start >= Self.narrowestText { return wrap.lines(text, after: padded) }
            // Texts stand under their rows, where a heading would belong to nothing.
            return cells[last].text == headings[last] ? [lead] : [lead] + wrap.lines(text, after: "  ")
        }
        return parts.flatMap { lines(of: $0, gap: 2) } + withText
    }

    private func line(_ cells: [Cell], _ columns: [Int], _ widths: [Int], gap: Int, _ paint: Paint) -> String {
        var line: [UInt8] = []
        line.reserveCapacity(128)
        // Spaces are written only when text follows them.
        var spaces: Int = 0
        for column in columns where column < cells.count {
            let padding: Int = max(0, widths[column] - cells[column].width)
            var painted: String = cells[column].painted(paint)
            let lead: Int = isRightAligned[column] ? padding : 0
            spaces += lead
            if !painted.isEmpty {
                line.append(contentsOf: repeatElement(UInt8(ascii: " "), count: spaces))
                painted.withUTF8 { line.append(contentsOf: $0) }
                spaces = 0
            }
            spaces += padding - lead + gap
        }
        while line.last == UInt8(ascii: " ") { line.removeLast() }
        return String(decoding: line, as: UTF8.self)
    }
}
