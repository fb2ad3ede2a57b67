import Model

/// A request as rules see it; one value is reused for all requests, so that it allocates nothing.
struct LimitedRequest {
    /// The most operations that are compared with rules; the keys of a larger transaction count as unknown.
    private static let mostOperations: Int = 4096

    /// The operations; they borrow the bytes of the request that was last read.
    private(set) var operations: [KeyOperation] = []
    /// The verbs of the request and its operations, as bits.
    private(set) var verbs: UInt32 = 0
    private(set) var hasUnknownKeys: Bool = false
    private(set) var hasRange: Bool = false
    /// Whether the answer counts all keys that the request scans; it does not count those of a comparison.
    private(set) var isMeasurable: Bool = true

    static func bit(_ verb: TrafficVerb) -> UInt32 { 1 << UInt32(truncatingIfNeeded: verb.index) }

    mutating func read(_ request: RequestSummary) {
        operations.removeAll(keepingCapacity: true)
        verbs = Self.bit(request.method.verb)
        hasUnknownKeys = !request.isReadable || request.operationCount > Self.mostOperations
        (hasRange, isMeasurable) = (false, true)
        guard !hasUnknownKeys else {
            if request.method == .txn { verbs |= Self.bit(.range) | Self.bit(.put) | Self.bit(.deleteRange) }
            return
        }
        let isWrite = request.isWrite
        request.forEachOperation { operation in
            // kube-apiserver reads the key again if an update or a deletion fails; that does not make it a read.
            if isWrite, operation.verb == .range, operation.isSingleKey { return }
            operations.append(operation)
            verbs |= Self.bit(operation.verb)
            if !operation.isSingleKey { hasRange = true }
            if operation.isComparison { isMeasurable = false }
        }
    }

    /// The name under which answers to this request are remembered.
    var subject: AnswerCosts.Subject {
        var hash = ByteHash()
        for operation in operations where operation.isSingleKey != hasRange {
            hash.add(hasRange ? operation.end : operation.key)
            let form = (operation.isCountOnly ? 1 : 0) | (operation.isKeysOnly ? 2 : 0) | (operation.limit > 0 ? 4 : 0)
            hash.add(UInt64(operation.verb.index << 4 | form | (operation.isComparison ? 8 : 0)))
        }
        return AnswerCosts.Subject(hash: hash.value, isRange: hasRange)
    }
}
