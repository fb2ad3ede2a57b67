import Model

/// Reads the records of a report, and notes those with a word that this command does not know.
struct ReportReader {
    let client: APIClient
    let session: Session
    /// The value for `FleetRecords.partlyUnknown`.
    var partlyUnknown: Set<String> = []

    mutating func records<Record: Resource>(_ query: RecordQuery) async throws -> [Record] {
        var records: [Record] = []
        for document in try await client.list(query).items {
            let answer: RecordAnswer<Record> = try RecordAnswer(document)
            for warning in answer.warnings { try session.warnOnce(warning) }
            partlyUnknown.formUnion(answer.partlyUnknown)
            records.append(answer.record)
        }
        return records
    }

    /// The records of a namespace, or of all; none if the user may not list them.
    mutating func visible<Record: Resource>(in namespace: String?) async throws -> [Record] {
        do {
            return try await records(RecordQuery(Record.kind, namespace: namespace))
        } catch let error as APIError where error.isForbidden {
            return []
        }
    }
}
