/// Bounds an answer in bytes, which etcd does not: it limits a range only by its number of keys.
public enum PageLimit {
    /// The size in bytes of the largest answer with several keys that a reader takes.
    public static let byteCount: Int = 8 << 20

    /// The same client, whose calls fail with `answerTooLarge` instead of receiving more bytes; nil allows any size.
    public static func applied(to client: EtcdClient, _ byteCount: Int? = byteCount) -> EtcdClient {
        var limited: EtcdClient = client
        limited.answerLimit = byteCount
        return limited
    }

    /// Reads the first keys of a range: at most `limit`, and fewer if they are too large, but at least one.
    ///
    /// - Throws: `EtcdError`, with `compacted` or `futureRevision` if the revision is not available.
    public static func firstKeys(
        of keys: KeyRange, at client: EtcdClient, limit: Int, revision: Int64 = 0, isSerializable: Bool = false,
        timeout: Duration? = nil
    ) async throws(EtcdError) -> RangeResponse {
        var request: RangeRequest = RangeRequest(keys, revision: revision, isSerializable: isSerializable)
        var limit: Int = limit
        while true {
            request.selection = .first(limit)
            do {
                return try await (limit > 1 ? applied(to: client) : client).range(request, timeout: timeout)
            } catch {
                guard error.code == .answerTooLarge, limit > 1 else { throw error }
                limit = max(limit / 8, 1)
            }
        }
    }
}
