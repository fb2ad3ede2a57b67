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
    var subject: AnswerMemory.Subject {
        var hash = ByteHash()
        for operation in operations where operation.isSingleKey != hasRange {
            hash.add(hasRange ? operation.end : operation.key)
            let form = (operation.isCountOnly ? 1 : 0) | (operation.isKeysOnly ? 2 : 0) | (operation.limit > 0 ? 4 : 0)
            hash.add(UInt64(operation.verb.index << 4 | form | (operation.isComparison ? 8 : 0)))
        }
        return AnswerMemory.Subject(hash: hash.value, isRange: hasRange)
    }
}

extension KeyOperation {
    /// Whether all keys are among those that keep Kubernetes alive: a delay of 2 s on the health key fails `/livez`.
    var keepsKubernetesAlive: Bool {
        if lies(within: Self.bytes("/registry/leases/")) || lies(within: Self.bytes("/registry/masterleases/")) {
            return true
        }
        return isSingleKey
            && (key.isEqual(to: Self.bytes("/registry/health")) || key.isEqual(to: Self.bytes("compact_rev_key")))
    }

    /// The first segments that all keys share, up to `depth`, with their last slash.
    ///
    /// A range that spans several prefixes of the depth gets a shorter one, so that its pages share one bucket.
    func sharedPrefix(depth: Int) -> UnsafeRawBufferPointer {
        var (shared, segments) = (UnsafeRawBufferPointer.nothing, 0)
        for index in key.indices.dropFirst() where key[index] == UInt8(ascii: "/") {
            let longer = UnsafeRawBufferPointer(rebasing: key[...index])
            guard isSingleKey || lies(within: longer) else { break }
            (shared, segments) = (longer, segments + 1)
            if segments == depth { break }
        }
        return shared
    }

    private static func bytes(_ text: StaticString) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)
    }
}
