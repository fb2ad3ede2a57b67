import Etcd
public import Model

/// What a request does, read in place and without allocation.
///
/// A summary borrows the bytes of the request and is valid only as long as they are. etcd accepts some encodings that
/// the reader rejects, such as groups. Therefore an unreadable request is assumed to do the most that its method can.
public struct RequestSummary {
    public let method: EtcdMethod
    /// The size of the message.
    public let bytes: Int
    /// What the request does; for a transaction, its first of Put, DeleteRange and Range.
    public private(set) var verb: TrafficVerb
    /// Whether the request can change the cluster.
    public private(set) var isWrite: Bool
    /// Whether the request consists only of serializable reads.
    public private(set) var isSerializable: Bool = false
    /// Whether the message was understood; if not, its keys are unknown.
    public private(set) var isReadable: Bool = true
    /// The operation that gives the verb; nil if the request names no key.
    public private(set) var primary: KeyOperation?
    /// The number of operations that `forEachOperation` visits.
    public private(set) var operationCount: Int = 0
    /// The message, without gRPC's prefix.
    private(set) var message: UnsafeRawBufferPointer

    /// The deepest nesting of transactions that is read; etcd's default `--max-txn-ops` allows no deeper one.
    private static let deepestNesting: Int = 128

    /// Reads the body of a call with one request: the 5 bytes of gRPC's prefix, and the message.
    public init(_ method: EtcdMethod, body: UnsafeRawBufferPointer) {
        guard body.count >= 5, body[0] == 0,
            UInt32(bigEndian: body.loadUnaligned(fromByteOffset: 1, as: UInt32.self)) == body.count - 5
        else {
            self.init(unreadable: method, bytes: body.count)
            return
        }
        self.init(method, message: UnsafeRawBufferPointer(rebasing: body[5...]))
    }

    /// Reads one message without gRPC's prefix.
    public init(_ method: EtcdMethod, message: UnsafeRawBufferPointer) {
        self.init(unreadable: method, bytes: message.count)
        (self.message, isReadable) = (message, true)
        do {
            try read()
        } catch {
            self = RequestSummary(unreadable: method, bytes: message.count)
        }
    }

    /// Creates the summary of a message that is damaged or compressed.
    init(unreadable method: EtcdMethod, bytes: Int) {
        self.method = method
        self.bytes = bytes
        message = .nothing
        verb = method.verb
        isWrite = method.mayWrite
        isReadable = false
    }

    /// The member that a request about one member names; nil if it is unreadable.
    package var member: MemberID? {
        guard isReadable, let id = try? ProtobufReader.number(1, in: message), id != 0 else { return nil }
        return MemberID(UInt64(bitPattern: id))
    }

    /// Visits the operations of both branches and of nested transactions, and the comparisons of ranges.
    public func forEachOperation(_ body: (KeyOperation) -> Void) {
        if operationCount > 1 {
            // The initializer has read the same bytes without an error.
            try? Self.walk(message, depth: 0, inFailure: false, body)
        } else if let primary {
            body(primary)
        }
    }

    private mutating func read() throws(ProtobufError) {
        switch method {
        case .range, .rangeStream, .put, .deleteRange, .lock, .unlock, .campaign, .leader, .observe:
            let operation = try KeyOperation(verb, message)
            primary = operation
            operationCount = 1
            isSerializable = operation.isSerializable
        case .txn: try readTransaction()
        case .watch, .alarm:
            // Field 1 is the request to create a watch, or the action, where 0 lists the alarms.
            isWrite = false
            var reader = ProtobufReader(message)
            while let field = try reader.next() {
                if field.number != 1 {
                    try reader.skip(field)
                } else if method == .alarm {
                    isWrite = try reader.bool(field)
                } else {
                    primary = try KeyOperation(.watch, try reader.bytes(field))
                    operationCount = 1
                }
            }
        default: break
        }
    }

    private mutating func readTransaction() throws(ProtobufError) {
        var best: KeyOperation?
        var (rank, count, reads, serializable) = (0, 0, 0, 0)
        try Self.walk(message, depth: 0, inFailure: false) { operation in
            count += 1
            let own =
                switch operation.verb {
                case .put: 4
                case .deleteRange: 3
                default: operation.isComparison ? 1 : 2
                }
            if own == 2 { reads += 1 }
            if operation.isSerializable { serializable += 1 }
            if own > rank { (best, rank) = (operation, own) }
        }
        primary = best
        operationCount = count
        verb = best?.verb ?? .txn
        isWrite = rank > 2
        // etcd reads without a quorum if no operation asks for one, also if there is no operation.
        isSerializable = !isWrite && serializable == reads
    }

    private static func walk(
        _ transaction: UnsafeRawBufferPointer, depth: Int, inFailure: Bool, _ body: (KeyOperation) -> Void
    ) throws(ProtobufError) {
        guard depth <= deepestNesting else { throw .truncated(offset: 0) }
        var reader = ProtobufReader(transaction)
        while let field = try reader.next() {
            switch field.number {
            case 1:
                var comparison = try KeyOperation(comparison: try reader.bytes(field))
                comparison.isInFailureBranch = inFailure
                if !comparison.isSingleKey { body(comparison) }
            case 2, 3:
                let inFailure = inFailure || field.number == 3
                guard let (number, request) = try choice(in: try reader.bytes(field)) else { continue }
                if number == 4 {
                    try walk(request, depth: depth + 1, inFailure: inFailure, body)
                } else {
                    var operation = try KeyOperation(number == 1 ? .range : number == 2 ? .put : .deleteRange, request)
                    operation.isInFailureBranch = inFailure
                    body(operation)
                }
            default: try reader.skip(field)
            }
        }
    }

    /// The one request of a `RequestOp`; libraries differ in what a second one means, and a new type could write.
    private static func choice(
        in operation: UnsafeRawBufferPointer
    ) throws(ProtobufError) -> (number: Int, request: UnsafeRawBufferPointer)? {
        var reader = ProtobufReader(operation)
        guard let field = try reader.next() else { return nil }
        let request = try reader.bytes(field)
        guard field.number <= 4, reader.offset == operation.count else {
            throw .invalidFieldNumber(offset: reader.offset)
        }
        return (field.number, request)
    }
}
