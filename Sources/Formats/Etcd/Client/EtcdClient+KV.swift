import Model
import Transport

extension EtcdClient {
    /// Reads the keys of a range.
    ///
    /// - Throws: `EtcdError`, with `compacted` or `futureRevision` if the revision is not available.
    public func range(_ request: RangeRequest, timeout: Duration? = nil) async throws(EtcdError) -> RangeResponse {
        let start: ContinuousClock.Instant = .now
        defer { if request.range != .key(request.range.start) { noteHold?(.now - start) } }
        return try await call(.range, timeout: timeout, request.encode(to:))
    }

    /// Reads the keys of a range without copying them from the answer.
    public func rangePage(_ request: RangeRequest, timeout: Duration? = nil) async throws(EtcdError) -> RangePage {
        let start: ContinuousClock.Instant = .now
        defer { if request.range != .key(request.range.start) { noteHold?(.now - start) } }
        return try await call(.range, timeout: timeout, lane: .bulk, request.encode(to:), decode: RangePage.init(_:))
    }

    /// Reads one key; nil if it does not exist.
    ///
    /// - Parameters:
    ///   - key: the key, which must not be empty.
    ///   - revision: the revision to read; 0 for the latest.
    ///   - isSerializable: whether the member answers from its local data; see `RangeRequest`.
    ///   - timeout: the time limit of the call.
    /// - Returns: the key and its value at that revision.
    /// - Throws: `EtcdError`, with `compacted` or `futureRevision` if the revision is not available.
    public func get(
        _ key: [UInt8], revision: Int64 = 0, isSerializable: Bool = false, timeout: Duration? = nil
    ) async throws(EtcdError) -> KeyValue? {
        let request = RangeRequest(.key(key), revision: revision, isSerializable: isSerializable)
        return try await range(request, timeout: timeout).keyValues.first
    }

    /// Reads a key that is given as text; nil if it does not exist.
    public func get(
        _ key: String, revision: Int64 = 0, isSerializable: Bool = false, timeout: Duration? = nil
    ) async throws(EtcdError) -> KeyValue? {
        try await get([UInt8](key.utf8), revision: revision, isSerializable: isSerializable, timeout: timeout)
    }

    /// The latest revision of the cluster.
    ///
    /// The member answers after it has applied everything that was committed before.
    public func latestRevision(timeout: Duration? = nil) async throws(EtcdError) -> Int64 {
        try await range(RangeRequest(.key("health"), content: .countOnly), timeout: timeout).header.revision
    }

    /// Counts the keys of a range.
    ///
    /// For a large range this is expensive: it blocks writes for about 0.3 µs per key. `EtcdPages` counts all
    /// keys cheaply.
    public func count(
        _ range: KeyRange, revision: Int64 = 0, isSerializable: Bool = false, timeout: Duration? = nil
    ) async throws(EtcdError) -> Int64 {
        let request = RangeRequest(range, content: .countOnly, revision: revision, isSerializable: isSerializable)
        return try await self.range(request, timeout: timeout).count
    }

    /// Writes a key.
    ///
    /// - Parameters:
    ///   - request: the key, the value and the options.
    ///   - isIdempotent: whether the write can be repeated without harm, so that the error of a lost answer permits a
    ///     retry. A repetition does harm if another client may write the key in between.
    ///   - timeout: the time limit of the call.
    /// - Returns: the revision, and the previous value of the key if the request asks for it.
    /// - Throws: `EtcdError`, with `noSpace` if the database has reached its quota.
    @discardableResult
    public func put(
        _ request: PutRequest, isIdempotent: Bool = false, timeout: Duration? = nil
    ) async throws(EtcdError) -> PutResponse {
        try await call(.put, timeout: timeout, isIdempotent: isIdempotent, request.encode(to:))
    }

    @discardableResult
    public func put(
        _ key: [UInt8], _ value: [UInt8], lease: PutRequest.Lease = .none, timeout: Duration? = nil
    ) async throws(EtcdError) -> PutResponse {
        try await put(PutRequest(key, value, lease: lease), timeout: timeout)
    }

    /// Writes a key that is given as text.
    @discardableResult
    public func put(
        _ key: String, _ value: String, lease: PutRequest.Lease = .none, timeout: Duration? = nil
    ) async throws(EtcdError) -> PutResponse {
        try await put(PutRequest(key, value, lease: lease), timeout: timeout)
    }

    @discardableResult
    public func deleteRange(
        _ request: DeleteRangeRequest, isIdempotent: Bool = false, timeout: Duration? = nil
    ) async throws(EtcdError) -> DeleteRangeResponse {
        try await call(.deleteRange, timeout: timeout, isIdempotent: isIdempotent, request.encode(to:))
    }

    @discardableResult
    public func delete(_ range: KeyRange, timeout: Duration? = nil) async throws(EtcdError) -> DeleteRangeResponse {
        try await deleteRange(DeleteRangeRequest(range), timeout: timeout)
    }

    /// Proposes a transaction that changes nothing, and returns the header of the answer.
    ///
    /// The revision stays the same, but the raft log gets an entry, which is applied after all earlier proposals of the
    /// leader. A linearizable read does not wait for those.
    @discardableResult
    public func proposeNothing(timeout: Duration) async throws(EtcdError) -> ResponseHeader {
        let nothing = Transaction(if: [Compare(.key([0]), .less, .version(0))], then: [.put(PutRequest([0], []))])
        return try await commit(nothing, isIdempotent: true, timeout: timeout).header
    }

    /// Applies a transaction.
    ///
    /// After an error without `hadNoEffect`, read the keys of its conditions before a retry: if the first attempt was
    /// applied, it may have changed the result of the conditions.
    @discardableResult
    public func commit(
        _ transaction: Transaction, isIdempotent: Bool? = nil, timeout: Duration? = nil
    ) async throws(EtcdError) -> TransactionResponse {
        try await call(
            .txn, timeout: timeout, isIdempotent: isIdempotent ?? transaction.isReadOnly, transaction.encode(to:))
    }

    /// Compacts the history before `revision`, which the cluster must have reached.
    ///
    /// Watches and reads at earlier revisions then fail. With `isPhysical` the answer arrives only after the member
    /// freed the space inside its database file.
    ///
    /// - Throws: `EtcdError` with `compacted` if the revision is already compacted, which is harmless.
    @discardableResult
    public func compact(
        at revision: Int64, isPhysical: Bool = false, timeout: Duration? = nil
    ) async throws(EtcdError) -> ResponseHeader {
        let response: HeaderResponse = try await call(.compact, timeout: timeout) { writer in
            writer.int64(1, revision)
            writer.bool(2, isPhysical)
        }
        return response.header
    }
}
