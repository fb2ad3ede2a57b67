extension Transaction.Operation {
    /// Applies a write that fills a request, so that not even an empty transaction fits around it.
    ///
    /// The condition is checked in a request of its own, so it can become false before the write.
    ///
    /// - Returns: the revision; nil if the condition is false.
    package func writeAlone(
        to client: EtcdClient, if condition: Compare?, isIdempotent: Bool, timeout: Duration
    ) async throws(EtcdError) -> Int64? {
        if let condition {
            let check: Transaction = Transaction(if: [condition], then: [])
            guard try await client.commit(check, timeout: timeout).succeeded else { return nil }
        }
        let header: ResponseHeader =
            switch self {
            case .put(let request): try await client.put(request, isIdempotent: isIdempotent, timeout: timeout).header
            case .deleteRange(let request):
                try await client.deleteRange(request, isIdempotent: isIdempotent, timeout: timeout).header
            case .range, .transaction:
                try await client.commit(Transaction(then: [self]), isIdempotent: isIdempotent, timeout: timeout).header
            }
        return header.revision
    }
}
