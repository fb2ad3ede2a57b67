/// The options that change the layout of a table of records.
struct TableOptions: Sendable {
    var hidesHeadings: Bool = false
    var showsLabels: Bool = false

    static let options: [CommandOption<TableOptions>] = [
        CommandOption("no-headers", \.hidesHeadings, "Print tables without their headings"),
        CommandOption("show-labels", \.showsLabels, "Add the labels of each record as the last column"),
    ]
}
