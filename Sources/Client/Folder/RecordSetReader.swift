import Model

/// Reads many named records with few requests: one list for each kind, as far as the rights of the user allow.
struct RecordSetReader {
    /// Up to this number of records or namespaces of a kind are read one by one.
    private static let few: Int = 3

    let client: APIClient
    /// Until when a request is retried while the controller does not answer, or limits the requests of the user.
    let deadline: ContinuousClock.Instant

    /// The records that exist; of a list of Secrets only the metadata is read.
    ///
    /// - Throws: `APIError`.
    func read(_ queries: [RecordQuery]) async throws -> [RecordQuery: Value] {
        var records: [RecordQuery: Value] = [:]
        for (kind, ofKind) in Dictionary(grouping: queries, by: \.kind) {
            let groups: [String?: [RecordQuery]] = Dictionary(grouping: ofKind, by: \.namespace)
            if groups.count > Self.few, try await list(RecordQuery(kind, namespace: nil), into: &records) { continue }
            for (namespace, group) in groups {
                if group.count > Self.few, try await list(RecordQuery(kind, namespace: namespace), into: &records) {
                    continue
                }
                for query in group { records[query] = try await patiently { try await client.find(query) } }
            }
        }
        return records
    }

    /// Adds the records of a collection; false if the user may not list it.
    private func list(_ query: RecordQuery, into records: inout [RecordQuery: Value]) async throws -> Bool {
        let items: [Value]
        do {
            items = try await patiently {
                guard query.kind.isConfidential else { return try await client.list(query).items }
                return try await client.table(query).rows.map { ["metadata": $0.metadata] }
            }
        } catch let error as APIError where error.isForbidden {
            return false
        }
        for item in items {
            let metadata: Value? = item["metadata"]
            let name: String? = metadata?["name"]?.string
            records[RecordQuery(query.kind, namespace: metadata?["namespace"]?.string, name: name)] = item
        }
        return true
    }

    private func patiently<Answer>(_ request: () async throws -> Answer) async throws -> Answer {
        let pause: Duration = .milliseconds(500)
        while true {
            do {
                return try await request()
            } catch let error as APIError where error.isTemporary || error.isExpired {
                guard ContinuousClock.now + pause * 2 < deadline else { throw error }
                try await Task.sleep(for: pause)
            }
        }
    }
}
