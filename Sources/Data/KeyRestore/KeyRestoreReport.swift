package import Model

/// What a restore of keys will do, or has done, as the API returns it.
package struct KeyRestoreReport: Structure {
    /// The state from which the keys come; nil for an undo.
    package var source: PastSource?
    /// The revision of that state; for an undo, the revision before the restore.
    package var revision: Int64 = 0
    package var token: String = ""
    package var isApplied: Bool = false
    package var undo: String = ""
    package var undoes: String = ""
    package var obstacle: String = ""
    /// Why not all keys were written.
    package var failure: String = ""
    package var notes: [String] = []
    /// The keys: first those that are written, in the order of writing.
    package var entries: [KeyRestoreEntry] = []

    package init() {}

    package static let fields: [Field<KeyRestoreReport>] = [
        Field("source", \.source, "The state from which the keys come."),
        Field("revision", \.revision, "The revision of that state; for an undo, the revision before the restore."),
        Field("token", \.token, "The text with which a request confirms this plan."),
        Field("applied", \.isApplied, "Whether the plan was carried out."),
        Field("undo", \.undo, "The ID with which the writes can be undone."),
        Field("undoes", \.undoes, "The ID of the restore that this plan undoes."),
        Field("obstacle", \.obstacle, "Why nothing can be written now."),
        Field("failure", \.failure, "Why not all keys were written."),
        Field("notes", \.notes, "What the user should know before confirming."),
        Field("entries", \.entries, "The keys: first those that are written, in the order of writing."),
    ]

    /// The number of planned writes.
    package var writeCount: Int { entries.count { $0.action != .leave } }
    /// Whether a conflict or a problem left out a selected key.
    package var hasProblem: Bool { entries.contains { $0.outcome == .conflict || $0.reason?.isProblem ?? false } }

    /// The figures of a report that was carried out, such as "12 created, 1 changed, 3 left".
    package var outcome: String {
        func written(_ action: KeyRestoreEntry.Action) -> Int {
            entries.count { $0.action == action && $0.outcome == .written }
        }
        let figures: [(Int, String)] = [
            (written(.create), "created"), (written(.change), "changed"), (written(.delete), "deleted"),
            (entries.count { $0.action == .leave }, "left"),
            (entries.count { $0.outcome == .conflict }, "skipped because of a conflict"),
            (entries.count { $0.outcome == .notWritten }, "not written"),
            (entries.count { $0.outcome == .unknown }, "with an unknown result"),
        ]
        return figures.filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }.joined(separator: ", ")
    }
}
