import Model

/// Follows one record until it reaches a wanted state, within a time limit.
///
/// The time limit or an interruption ends only the watching. The controller continues its work on the record.
struct FollowedRecord<Record: Resource> {
    /// Returns whether a state is the wanted one; it may show the progress, and note the state for `late`.
    typealias Check = (Record, LastSeen) throws -> Bool
    /// The wanted state; the document also has the fields that only a newer controller knows.
    typealias End = (record: Record, document: Value)

    let client: APIClient
    let query: RecordQuery
    let limit: Duration
    /// Makes the error message for the time limit from the last noted state.
    let late: (String) -> String
    /// The error message if the record is deleted.
    let gone: String
    private let seen: LastSeen = LastSeen()

    /// Checks a known state, which may be the wanted one already, and then every later one.
    ///
    /// - Throws: `CommandFailure` at the time limit and if the record is deleted; every error of the check.
    @discardableResult
    func follow(from document: Value, until isWanted: Check) async throws -> End {
        let record: Record = try Record(answer: document)
        if try isWanted(record, seen) { return (record, document) }
        return try await follow(after: document, until: isWanted)
    }

    /// Checks only the states after a known one, such as the answer to a request that the controller has yet to see.
    ///
    /// - Throws: `CommandFailure` at the time limit and if the record is deleted; every error of the check.
    @discardableResult
    func follow(after known: Value, until isWanted: Check) async throws -> End {
        let follower: RecordFollower = RecordFollower(client: client, query: query, patience: limit)
        let start: String = known[path: "metadata", "resourceVersion"]?.string ?? ""
        // The states come to the caller's task, so that a check can use the caller's variables.
        let (events, sink) = AsyncThrowingStream.makeStream(of: APIWatchEvent.self)
        return try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask {
                do {
                    try await follower.follow(from: start) { event in
                        sink.yield(event)
                        return false
                    }
                } catch {
                    sink.finish(throwing: error)
                }
            }
            group.addTask { [limit] in
                try await Task.sleep(for: limit)
                sink.finish()
            }
            for try await event in events {
                guard event.kind != .deleted else { throw CommandFailure(gone) }
                let record: Record = try Record(answer: event.object)
                if try isWanted(record, seen) { return (record, event.object) }
            }
            try Task.checkCancellation()
            throw CommandFailure(late(seen.text), code: .timedOut)
        }
    }
}
