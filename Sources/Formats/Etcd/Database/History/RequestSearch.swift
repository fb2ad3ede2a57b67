/// Looks for the last requests of a write-ahead log in a database, for a member whose own database cannot be read.
///
/// Without that database, the revisions of the requests and the results of their conditions are unknown. The search
/// finds puts by key and value, so it can show that writes are missing, but not that none is.
package enum RequestSearch {
    /// The puts after the last one that the database has; this blocks the thread.
    ///
    /// Without `isAcknowledged`, raft may have dropped or etcd refused them, so they prove no fork.
    package static func writes(of tail: LogTail, isAcknowledged: Bool, missingIn other: DatabaseOutline)
        throws(DatabaseError) -> UnsharedWrites
    {
        let requests: [Transaction] = tail.requests.compactMap {
            if case .transaction(let found) = LoggedRequest($0), !found.puts.isEmpty { found } else { nil }
        }
        var values: [[UInt8]: [(request: Int, value: [UInt8])]] = [:]
        for (index, request) in requests.enumerated() {
            for put in request.puts {
                if case .bytes(let value) = put.value { values[put.key, default: []].append((index, value)) }
            }
        }
        // Each record stands for one request, in their order.
        var found: (request: Int, revision: Int64) = (-1, 1)
        try other.file.forEachEntry { entry, record in
            guard !record.isTombstone, let candidates = values[[UInt8](record.content.key)] else { return }
            var event: WatchEvent = WatchEvent(kind: .put, keyValue: KeyValue(record.content))
            for candidate in candidates where candidate.request > found.request {
                event.keyValue.value = candidate.value
                guard MessagePrint(of: event).checksum == MessagePrint(of: entry).checksum else { continue }
                return found = (candidate.request, record.revision.main)
            }
        }
        let missing: ArraySlice<Transaction> = requests[(found.request + 1)...]
        let compacted: Int64 = try other.file.compactRevision()
        let isProof: Bool = isAcknowledged && found.revision >= compacted
        let certain: [Transaction] = isProof ? missing.filter { $0.levels.allSatisfy(\.conditions.isEmpty) } : []
        var result: UnsharedWrites = UnsharedWrites(
            count: certain.count, unverified: missing.count - certain.count,
            sharedRevision: found.request < 0 ? 0 : found.revision)
        result.comparedRequests = requests.count
        for put in certain.flatMap(\.puts) { result.note(key: put.key) }
        return result
    }
}
