import Model

/// A table of records, as the server sends it (`Table` of meta.k8s.io/v1).
struct RecordTable: Sendable {
    struct Column: Sendable {
        let name: String
        let isNumber: Bool
        /// Whether only `-o wide` shows the column.
        let isWide: Bool
    }

    /// The cells of one record, with its namespace and name.
    struct Row: Sendable {
        let namespace: String
        let name: String
        let cells: [Value]
        let metadata: Value
    }

    /// The kind of the records; it decides on the colours of the cells.
    let kind: Kind
    private(set) var columns: [Column] = []
    private(set) var rows: [Row] = []
    private(set) var resourceVersion = ""

    init(of kind: Kind) {
        self.kind = kind
    }

    /// Adds the rows of a page.
    ///
    /// The columns are those of the first page.
    mutating func append(_ page: Value) throws {
        guard page["kind"] == "Table" else {
            throw APIError.unintelligible("the server did not send a table; is it a Lodestone controller?")
        }
        if columns.isEmpty {
            columns = (page["columnDefinitions"]?.array ?? []).map { column in
                Column(
                    name: column["name"]?.string ?? "",
                    isNumber: ["integer", "number"].contains(column["type"]?.string ?? ""),
                    isWide: (column["priority"]?.integer ?? 0) > 0)
            }
        }
        resourceVersion = page[path: "metadata", "resourceVersion"]?.string ?? resourceVersion
        for row in page["rows"]?.array ?? [] {
            let metadata = row[path: "object", "metadata"]
            rows.append(
                Row(
                    namespace: metadata?["namespace"]?.string ?? "", name: metadata?["name"]?.string ?? "",
                    cells: row["cells"]?.array ?? [], metadata: metadata ?? [:]))
        }
    }

    /// Removes the rows and keeps the columns.
    ///
    /// A watch needs this: it receives one row at a time.
    mutating func removeRows() {
        rows = []
    }

    /// Removes the rows of all records except those with these UIDs.
    mutating func keepRows(of uids: Set<String>) {
        rows.removeAll { !uids.contains($0.metadata["uid"]?.string ?? "") }
    }

    func text(isWide: Bool, showsNamespace: Bool, showsLabels: Bool = false) -> TextTable {
        let shown = columns.indices.filter { isWide || !columns[$0].isWide }
        let offset = showsNamespace ? 1 : 0
        let numbers = shown.indices.filter { columns[shown[$0]].isNumber }.map { $0 + offset }
        let headings: [String] = (showsNamespace ? ["NAMESPACE"] : []) + shown.map { columns[$0].name.uppercased() }
        var table = TextTable(headings + (showsLabels ? ["LABELS"] : []), rightAligned: Set(numbers))
        for row in rows {
            var cells = shown.map { column -> TextTable.Cell in
                let text = row.cells.indices.contains(column) ? Self.text(row.cells[column]) : ""
                return TextTable.Cell(text, CellStyle.style(of: text, column: columns[column].name, kind: kind))
            }
            if showsLabels { cells.append(TextTable.Cell(Self.labels(of: row))) }
            table.add((showsNamespace ? [TextTable.Cell(row.namespace)] : []) + cells)
        }
        return table
    }

    private static func labels(of row: Row) -> String {
        let labels: [String] = (row.metadata["labels"]?.members ?? [:]).map { "\($0.key)=\($0.value.string ?? "")" }
        return labels.isEmpty ? "<none>" : labels.sorted().joined(separator: ",")
    }

    private static func text(_ cell: Value) -> String {
        switch cell {
        case .null: "-"
        case .string(let text): text.isEmpty ? "-" : text
        default: cell.json
        }
    }
}
