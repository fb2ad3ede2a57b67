import Model

/// Follows changes of records.
///
/// It continues after closed streams, restarts of the controller and compacted history.
struct RecordFollower: Sendable {
    let client: APIClient
    let query: RecordQuery
    var form = APIClient.Form.records
    /// How long the controller may be unreachable before `follow` fails.
    var patience = Duration.seconds(30)

    /// Passes every change after a revision to `take`, until `take` returns true.
    ///
    /// Without a revision, and after the history was compacted, the existing records come first, as `added`.
    ///
    /// - Throws: `APIError` if the controller is unreachable for longer than `patience`, and every error of `take`.
    func follow(from start: String = "", _ take: (APIWatchEvent) async throws -> Bool) async throws {
        var revision = start
        var unreachableSince: ContinuousClock.Instant?
        var wasAccepted = false
        var isExpired = false
        while true {
            try Task.checkCancellation()
            let began = ContinuousClock.now
            var isOpen = false
            do {
                if isExpired, let name = query.name, form == .records {
                    // A watch of the present records would not show that this one was deleted meanwhile.
                    let present = try await client.list(query.asCollection)
                    revision = present.resourceVersion
                    let event =
                        present.items.first.map { APIWatchEvent(kind: .modified, object: $0) } ?? deletion(of: name)
                    if try await take(event) { return }
                }
                isExpired = false
                var stream = try await client.watch(query, from: revision, as: form)
                unreachableSince = nil
                isOpen = true
                while let event = try await stream.next() {
                    wasAccepted = true
                    if let newer = event.resourceVersion, !newer.isEmpty { revision = newer }
                    if event.kind != .bookmark, try await take(event) { return }
                }
            } catch let error as APIError where error.isExpired {
                revision = ""
                isExpired = true
            } catch APIError.refused(let status) where status.code == 401 && isOpen && wasAccepted {
                // The trusted authorities have changed. A new request shows whether the credentials are still valid.
                wasAccepted = false
            } catch let error as APIError {
                guard error.isTemporary else { throw error }
                let since = unreachableSince ?? began
                unreachableSince = since
                guard ContinuousClock.now - since < patience else { throw error }
            }
            // The pause prevents a busy loop if the server closes every stream at once or refuses connections.
            if ContinuousClock.now - began < .seconds(1) { try await Task.sleep(for: .milliseconds(500)) }
        }
    }

    /// The deletion of a record whose last state is unknown.
    private func deletion(of name: String) -> APIWatchEvent {
        var metadata: Value = ["name": .string(name)]
        metadata["namespace"] = query.namespace.map { .string($0) }
        return APIWatchEvent(
            kind: .deleted,
            object: [
                "apiVersion": .string(query.kind.apiVersion), "kind": .string(query.kind.name), "metadata": metadata,
            ])
    }
}
