import Model

/// A record of the controller that a command changes and writes back, without losing the fields that it does not know.
struct ChangedRecord<Record: Resource> {
    var record: Record
    private let answer: Value
    /// The record before the change, as far as this program knows it.
    private let known: Value
    private let unknown: [ArraySlice<FieldPath.Step>]

    /// - Throws: `APIError.unintelligible` if a setting has a word that this program does not know.
    init(answer: Value) throws {
        let read: RecordAnswer<Record> = try RecordAnswer(answer)
        try read.requireKnownSettings(ignoringFields: true)
        record = read.record
        self.answer = answer
        known = read.record.document
        unknown = read.leftOut.map { $0.path.steps[...] }.filter { $0.first != .member("status") }
    }

    /// The document that replaces the answer; it has the status of the answer, with all that is unknown here.
    ///
    /// - Throws: `APIError.unintelligible` if the change removes a part with unknown fields, or edits a list with some.
    func document() throws -> Value {
        var changed: Value = try Self.keeping(unknown, of: answer, from: known, to: record.document) ?? record.document
        if Record.kind.hasStatus { changed["status"] = answer["status"] }
        return changed
    }

    /// The JSON patch of a change that concerns only the spec; nil if it concerns more.
    ///
    /// It succeeds although the status changes all the time, and fails if the spec has changed.
    func changeOfSpec() throws -> [Value]? {
        let rest: Value = ["spec": nil]
        guard let generation = known[path: "metadata", "generation"], let spec = try document()["spec"],
            known.merging(patch: rest) == record.document.merging(patch: rest)
        else { return nil }
        return [
            ["op": "test", "path": "/metadata/generation", "value": generation],
            ["op": "replace", "path": "/spec", "value": spec],
        ]
    }

    /// A part of the changed record, with the unknown fields that are at some paths below that part of the answer.
    private static func keeping(
        _ paths: [ArraySlice<FieldPath.Step>], of answer: Value?, from old: Value?, to new: Value?
    ) throws -> Value? {
        guard !paths.isEmpty else { return new }
        guard old != new else { return answer }
        var kept: Value? = new
        for (step, below) in Dictionary(grouping: paths, by: \.first) {
            guard case .member(let name) = step, let new else {
                throw APIError.unintelligible(
                    "the change would remove fields that only the controller knows; compare both versions with "
                        + "\"lodestone version\"")
            }
            kept?[name] = try keeping(below.map { $0.dropFirst() }, of: answer?[name], from: old?[name], to: new[name])
        }
        return kept
    }
}
