import Model

/// Changes of records that others change at the same time.
extension APIClient {
    /// Reads a record, changes it and writes it back.
    ///
    /// The method retries up to 20 times if the record changes in between: the controller updates the status often.
    ///
    /// - Throws: `APIError`, and every error of `change`.
    func change<Record: Resource>(
        _ query: RecordQuery, dryRun: Bool = false, _ change: (inout Record) throws -> Void
    ) async throws -> Value {
        for attempt in 0..<20 {
            let answer = try await get(query)
            var record = try Record(answer: answer)
            let before = record.document
            try change(&record)
            do {
                if attempt > 0, let operations = Self.changeOfSpec(from: before, to: record.document) {
                    return try await patch(operations: operations, query, dryRun: dryRun)
                }
                return try await replace(record.document(replacing: answer), query, dryRun: dryRun)
            } catch let error as APIError where error.isConflict || error.isFailedTest {
                continue
            }
        }
        throw CommandFailure(
            "\(query.kind.singular)/\(query.name ?? "") was not changed: others changed it during all 20 attempts; "
                + "run the command again")
    }

    /// The JSON patch of a change that concerns only the spec; nil if it concerns more.
    ///
    /// It succeeds although the status changes all the time, and fails if the spec has changed.
    private static func changeOfSpec(from old: Value, to new: Value) -> [Value]? {
        guard let generation = old[path: "metadata", "generation"], let spec = new["spec"] else { return nil }
        let rest: Value = ["spec": nil]
        guard old.merging(patch: rest) == new.merging(patch: rest) else { return nil }
        return [
            ["op": "test", "path": "/metadata/generation", "value": generation],
            ["op": "replace", "path": "/spec", "value": spec],
        ]
    }
}
