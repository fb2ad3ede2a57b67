import Model

/// A table of text.
///
/// Each column is as wide as its longest cell.
public struct TextTable: Sendable {
    public struct Cell: Sendable, ExpressibleByStringLiteral {
        let text: String
        let style: Paint.Style?

        public init(_ text: String, _ style: Paint.Style? = nil) {
            // As in kubectl, a cell shows only the first line of its text.
            self.text =
                text.isPrintableASCII() ? text : String(text.prefix { !$0.isNewline }).printable
            self.style = style
        }

        public init(stringLiteral value: String) { self.init(value) }
    }

    private let headings: [String]
    private let rightAligned: Set<Int>
    private var rows: [[Cell]] = []

    /// Creates a table.
    ///
    /// `rightAligned` has the indices of the columns with numbers.
    public init(_ headings: [String], rightAligned: Set<Int> = []) {
        self.headings = headings
        self.rightAligned = rightAligned
    }

    public mutating func add(_ row: [Cell]) {
        rows.append(row)
    }

    public var widths: [Int] {
        headings.indices.map { column in
            let cells = rows.lazy.compactMap { $0.indices.contains(column) ? $0[column].text.displayWidth : nil }
            return max(headings[column].displayWidth, cells.max() ?? 0)
        }
    }

    /// The lines of the table, the headings first.
    ///
    /// `widths` sets a minimum width for each column.
    public func lines(_ paint: Paint, widths minimum: [Int] = [], headings showsHeadings: Bool = true) -> [String] {
        let widths = zip(self.widths, minimum + Array(repeating: 0, count: headings.count)).map { max($0, $1) }
        let head = showsHeadings ? [line(headings.map { Cell($0, .dim) }, widths, paint)] : []
        return head + rows.map { line($0, widths, paint) }
    }

    private func line(_ cells: [Cell], _ widths: [Int], _ paint: Paint) -> String {
        var text = ""
        for (column, cell) in cells.enumerated() where column < widths.count {
            let padding = String(repeating: " ", count: max(0, widths[column] - cell.text.displayWidth))
            let painted = cell.style.map { paint($0, cell.text) } ?? cell.text
            if rightAligned.contains(column) {
                text += padding + painted
            } else {
                text += column == cells.count - 1 ? painted : painted + padding
            }
            if column < cells.count - 1 { text += "   " }
        }
        while text.last == " " { text.removeLast() }
        return text
    }
}
