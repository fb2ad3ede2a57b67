import Model
package import Transport

/// Sends many transactions over one connection to one member without waiting, so that they are proposed in order.
///
/// Every flush ends with a transaction that reads nothing. A Go server starts a goroutine for each request and runs the
/// last started one first. If the server runs on one processor (`GOMAXPROCS=1`), the last transaction of each flush
/// would otherwise overtake the others, and all their conditions would be false. Only one thread may use the pipeline,
/// as described in `GRPCPipeline`.
package final class TransactionPipeline {
    package enum Outcome: Sendable, Hashable {
        /// Its conditions were true. The value is the member's revision afterwards; if the transaction wrote anything,
        /// it is its revision.
        case applied(Int64)
        /// Its conditions were false, but those of the transaction that is nested so deep in its else branch were true.
        case appliedInstead(depth: Int, Int64)
        /// A condition was false, and nothing was written.
        case refused(Int64)
        /// The member returned an error or no result. The transaction may have been applied.
        case unknown
    }

    private let pipeline: GRPCPipeline
    /// The number of calls, including the additional call at the end of each flush.
    private var sent = 0
    private var fillers: Set<Int> = []

    init(_ pipeline: GRPCPipeline) {
        self.pipeline = pipeline
    }

    /// Whether the connection should be replaced.
    package var isWornOut: Bool { pipeline.isWornOut }

    /// Sends transactions in one flush; without `isOrdered`, the server may take them in any order.
    ///
    /// - Throws: `EtcdError` if the connection broke. Transactions without a result may have been applied.
    package func send(_ transactions: [[UInt8]], isOrdered: Bool = true) throws(EtcdError) {
        let calls: [[UInt8]] = isOrdered ? transactions + [Self.filler] : transactions
        sent += calls.count
        if isOrdered { fillers.insert(sent - 1) }
        do {
            try pipeline.send(calls)
        } catch {
            throw EtcdError(error, isIdempotent: false)
        }
    }

    /// Waits until results arrive, the bell rings or the time is over.
    ///
    /// The results are in the order of their arrival.
    ///
    /// - Throws: `EtcdError` if the connection broke. Transactions without a result may have been applied.
    package func outcomes(within duration: Duration) throws(EtcdError) -> [(number: Int, outcome: Outcome)] {
        let answers: [GRPCPipeline.Answer]
        do {
            answers = try pipeline.answers(within: duration)
        } catch {
            throw EtcdError(error, isIdempotent: false)
        }
        var outcomes: [(number: Int, outcome: Outcome)] = []
        for answer in answers where fillers.remove(answer.number) == nil {
            outcomes.append((answer.number, try outcome(of: answer.message)))
        }
        return outcomes
    }

    /// The number of the next transaction in the results.
    package var nextNumber: Int { sent }

    private func outcome(of message: GRPCMessage?) throws(EtcdError) -> Outcome {
        guard let message else { return .unknown }
        do {
            return try message.decode { (bytes) throws(ProtobufError) in
                var answer: Answer = try Answer(bytes)
                let revision: Int64 = answer.revision
                var depth: Int = 0
                while !answer.succeeded {
                    guard let nested = try answer.nested() else { return .refused(revision) }
                    (answer, depth) = (nested, depth + 1)
                }
                return depth == 0 ? .applied(revision) : .appliedInstead(depth: depth, revision)
            }
        } catch {
            throw EtcdError(
                .malformedResponse, error.description, endpoint: pipeline.endpoint.url, wasSent: .yes)
        }
    }

    /// The start of a `TxnResponse`, which has another entry for every write.
    private struct Answer {
        var revision: Int64 = 0
        var succeeded: Bool = false
        private var lastEntry: UnsafeRawBufferPointer?

        init(_ bytes: UnsafeRawBufferPointer) throws(ProtobufError) {
            var reader: ProtobufReader = ProtobufReader(bytes)
            while let field = try reader.next() {
                switch field.number {
                case 1: revision = try reader.message(ResponseHeader.self, field).revision
                case 2: succeeded = try reader.bool(field)
                case 3: lastEntry = try reader.bytes(field)
                default: try reader.skip(field)
                }
            }
        }

        /// The answer to the last operation, if that is a transaction.
        func nested() throws(ProtobufError) -> Answer? {
            guard let lastEntry else { return nil }
            var reader: ProtobufReader = ProtobufReader(lastEntry)
            guard let field = try reader.next(), field.number == 4 else { return nil }
            return try Answer(try reader.bytes(field))
        }
    }

    /// Nests an encoded transaction in the empty else branch of another one.
    package static func transaction(_ outer: [UInt8], else inner: [UInt8]) -> [UInt8] {
        var operation: ProtobufWriter = ProtobufWriter()
        operation.bytes(4, inner)
        var branch: ProtobufWriter = ProtobufWriter()
        branch.bytes(3, operation.bytes)
        return outer + branch.bytes
    }

    /// Reads a key that does not exist, from the local data of the member.
    private static let filler = Transaction(
        then: [.range(RangeRequest(.key([0]), content: .keysOnly, isSerializable: true))]
    ).encoded
}

extension EtcdClient {
    /// Opens a connection for transactions that are sent without waiting for answers.
    ///
    /// The pipeline blocks its thread while it waits, so it needs a separate thread.
    ///
    /// - Parameters:
    ///   - bell: ends a wait for results.
    ///   - renewsToken: whether the member may have forgotten the token of the session.
    /// - Returns: the connection.
    /// - Throws: `EtcdError`. Nothing was sent.
    package func transactionPipeline(
        bell: GRPCPipeline.Bell, renewsToken: Bool = false
    ) async throws(EtcdError) -> TransactionPipeline {
        let metadata = try await metadata(renewing: renewsToken)
        do {
            return TransactionPipeline(
                try GRPCPipeline(endpoint, method: EtcdMethod.txn.path, metadata: metadata, bell: bell))
        } catch {
            throw EtcdError(error, isIdempotent: false)
        }
    }
}
