/// Writes the texts of the help and of fields as Markdown.
enum Markdown {
    /// Escapes the characters with a meaning in Markdown, except between backticks.
    static func text(_ plain: String) -> String {
        var isCode: Bool = false
        return plain.reduce(into: "") { text, character in
            if character == "`" { isCode.toggle() }
            if !isCode, "\\*_<[~$".contains(character) { text.append("\\") }
            text.append(character)
        }
    }

    /// Returns a table, or an empty text if there are no rows.
    static func table(_ headings: [String], _ rows: [[String]]) -> String {
        guard !rows.isEmpty else { return "" }
        let rule: String = "|" + String(repeating: "---|", count: headings.count)
        return ([row(headings), rule] + rows.map(row)).joined(separator: "\n")
    }

    private static func row(_ cells: [String]) -> String {
        "| " + cells.map { $0.replacing("|", with: "\\|").replacing("\n", with: " ") }.joined(separator: " | ") + " |"
    }
}
