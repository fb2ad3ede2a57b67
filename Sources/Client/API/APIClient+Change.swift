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
            var changed: ChangedRecord<Record> = try ChangedRecord(answer: try await get(query))
            try change(&changed.record)
            do {
                if attempt > 0, let operations = try changed.changeOfSpec() {
                    return try await patch(operations: operations, query, dryRun: dryRun)
                }
                return try await replace(try changed.document(), query, dryRun: dryRun)
            } catch let error as APIError where error.isConflict || error.isFailedTest {
                continue
            }
        }
        throw CommandFailure(
            "\(query.kind.singular)/\(query.name ?? "") was not changed: others changed it during all 20 attempts; "
                + "run the command again")
    }
}
