/// One state of a ``RandomFolder``, and what an apply must do with it.
struct FolderCommit {
    /// A mistake that the apply must report.
    struct Flaw {
        let mistake: RandomFolder.Mistake
        let record: FolderRecord.Name
        /// The field whose line is reported; nil if any line of the manifest is right.
        let field: String?
    }

    /// The manifests in the order of their files' documents.
    let records: [FolderRecord]
    /// The manifests of the last commit without a mistake.
    let applied: [FolderRecord]
    let edits: [RandomFolder.Edit]
    let flaws: [Flaw]

    /// The text of each file.
    var files: [String: String] {
        records.reduce(into: [:]) { files, record in
            files[record.file, default: ""] += "---\n" + record.lines.map { "\($0.text)\n" }.joined()
        }
    }

    /// What happens to each record, such as "etcdcluster/orders created", sorted.
    var outcomes: [String] {
        func line(_ record: FolderRecord, _ outcome: String) -> String {
            "\(record.id.kind.rawValue.lowercased())/\(record.id.name) \(outcome)"
        }
        let present = records.map { record in
            guard let former = applied.first(where: { $0.id == record.id }) else { return line(record, "created") }
            return line(record, former.fields == record.fields ? "unchanged" : "configured")
        }
        let gone = applied.filter { former in !records.contains { $0.id == former.id } }
        return (present + gone.map { line($0, "pruned") }).sorted()
    }

    /// The places, such as "a.yaml:7", at which a mistake can be reported; none if its record has left the folder.
    func places(of flaw: Flaw) -> [String] {
        guard let index = records.firstIndex(where: { $0.id == flaw.record }) else { return [] }
        let record = records[index]
        let separator = records[..<index].filter { $0.file == record.file }.reduce(1) { $0 + $1.lines.count + 1 }
        return record.lines.enumerated().filter { flaw.field == nil || $0.element.field == flaw.field }
            .map { "\(record.file):\(separator + 1 + $0.offset)" }
    }
}
