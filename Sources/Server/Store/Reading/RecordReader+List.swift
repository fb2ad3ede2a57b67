internal import Model

extension RecordReader {
    /// Reads a page of a list without parsing it, unless selectors need the documents.
    nonisolated func listing(
        _ query: StoreQuery, cache: RecordCache, path: String
    ) async throws(StoreError) -> RecordListing {
        try await cache.reading(isContinued: { $0.continuation != nil }) { () async throws(StoreError) in
            let page = try await page(query, after: query.continuation, limit: query.limit ?? .max, cache, path)
            var records: [ListedRecord] = []
            records.reserveCapacity(page.rows.count)
            for row in page.rows { records.append(try ListedRecord(row, from: cache, path: path)) }
            return RecordListing(
                records: records, revision: page.revision, continuation: page.continuation, remaining: page.remaining)
        }
    }

    /// Reads a page of a list and parses the records that are not in memory.
    ///
    /// The calling task does the parsing, unless selectors need the documents.
    nonisolated func list(
        _ query: StoreQuery, after start: ContinueToken?, limit: Int, cache: RecordCache, path: String
    ) async throws(StoreError) -> RecordList {
        try await cache.reading(isContinued: { $0.continuation != nil }) { () async throws(StoreError) in
            let page = try await page(query, after: start, limit: limit, cache, path)
            var records: [Record] = []
            records.reserveCapacity(page.rows.count)
            for row in page.rows { records.append(try row.record(from: cache, path: path)) }
            return RecordList(records: records, revision: page.revision, continuation: page.continuation)
        }
    }

    private nonisolated func page(
        _ query: StoreQuery, after start: ContinueToken?, limit: Int, _ cache: RecordCache, _ path: String
    ) async throws(StoreError) -> Page {
        guard query.needsDocument else { return try await page(query, after: start, limit: limit, where: nil) }
        return try await page(query, after: start, limit: limit) { (row) throws(StoreError) in
            query.matches(try row.record(from: cache, path: path))
        }
    }
}

extension RecordReader.Page {
    /// The place to continue from; nil at the end of the list.
    fileprivate var continuation: ContinueToken? {
        guard isCut, let last = rows.last?.id else { return nil }
        return ContinueToken(revision: revision, namespace: last.namespace, name: last.name)
    }
}
