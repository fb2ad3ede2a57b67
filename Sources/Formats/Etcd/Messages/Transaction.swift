/// Operations that etcd applies together at one revision: `success` if all conditions are true, otherwise `failure`.
///
/// A member accepts at most 128 conditions or operations at each level (`--max-txn-ops`), one write of each key in a
/// transaction, and requests up to 1.5 MiB (`--max-request-bytes`).
public struct Transaction: Sendable, Hashable {
    /// The conditions.
    ///
    /// An empty list counts as true.
    public var conditions: [Compare]
    /// The operations if all conditions are true.
    public var success: [Operation]
    /// The operations otherwise.
    public var failure: [Operation]

    public init(if conditions: [Compare] = [], then success: [Operation], otherwise failure: [Operation] = []) {
        self.conditions = conditions
        self.success = success
        self.failure = failure
    }

    public indirect enum Operation: Sendable, Hashable {
        case range(RangeRequest)
        case put(PutRequest)
        case deleteRange(DeleteRangeRequest)
        /// Evaluates and applies a nested transaction.
        case transaction(Transaction)

        public var isReadOnly: Bool {
            switch self {
            case .range: true
            case .put, .deleteRange: false
            case .transaction(let inner): inner.isReadOnly
            }
        }
    }

    /// Whether the transaction only reads, so that it can be safely repeated.
    public var isReadOnly: Bool { success.allSatisfy(\.isReadOnly) && failure.allSatisfy(\.isReadOnly) }

    /// This transaction and all that are nested in it.
    var levels: [Transaction] {
        var all: [Transaction] = [self]
        for case .transaction(let inner) in success + failure { all += inner.levels }
        return all
    }

    /// The puts of all branches.
    var puts: [PutRequest] {
        levels.flatMap { $0.success + $0.failure }.compactMap { if case .put(let put) = $0 { put } else { nil } }
    }
}

extension Transaction: EncodableMessage {
    func encode(to writer: inout ProtobufWriter) {
        for condition in conditions { writer.message(1, condition) }
        for operation in success { writer.message(2, operation) }
        for operation in failure { writer.message(3, operation) }
    }
}

extension Transaction.Operation: EncodableMessage {
    func encode(to writer: inout ProtobufWriter) {
        switch self {
        case .range(let request): writer.message(1, request)
        case .put(let request): writer.message(2, request)
        case .deleteRange(let request): writer.message(3, request)
        case .transaction(let request): writer.message(4, request)
        }
    }
}

extension Transaction {
    package var encodedBytes: [UInt8] { encoded }
}
