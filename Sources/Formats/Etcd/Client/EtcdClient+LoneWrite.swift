extension EtcdClient {
    /// Applies a write that fills a request, so that not even an empty transaction fits around it.
    ///
    /// The condition is checked in a request of its own, so it can become false before the write.
    ///
    /// - Returns: the revision; nil if the condition is false.
    package func writeAlone(
        _ operation: Transaction.Operation, if condition: Compare?, isIdempotent: Bool, timeout: Duration
    ) async throws(EtcdError) -> Int64? {
        if let condition, try await !commit(Transaction(if: [condition], then: []), timeout: timeout).succeeded {
            return nil
        }
        let header: ResponseHeader =
            switch operation {
            case .put(let request): try await put(request, isIdempotent: isIdempotent, timeout: timeout).header
            case .deleteRange(let request):
                try await deleteRange(request, isIdempotent: isIdempotent, timeout: timeout).header
            case .range, .transaction:
                try await commit(Transaction(then: [operation]), isIdempotent: isIdempotent, timeout: timeout).header
            }
        return header.revision
    }
}
