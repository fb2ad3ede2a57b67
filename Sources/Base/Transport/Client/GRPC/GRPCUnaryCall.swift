/// The observer of a unary call.
///
/// It keeps the answer, and resumes the caller at the end.
///
/// `@unchecked Sendable` is correct because only the engine's thread uses it during the transfer, and no thread uses it
/// afterwards.
final class GRPCUnaryCall: TransferObserver, @unchecked Sendable {
    private let verdict: GRPCVerdict
    private let caller: CheckedContinuation<Result<GRPCMessage, GRPCError>, Never>
    private let limit: Int?
    private var answer: GRPCUnaryAnswer

    init(_ verdict: GRPCVerdict, limit: Int?, _ caller: CheckedContinuation<Result<GRPCMessage, GRPCError>, Never>) {
        self.verdict = verdict
        self.caller = caller
        self.limit = limit
        answer = GRPCUnaryAnswer(limit: limit)
    }

    func received(name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) { answer.status.read(name, value) }

    func received(body: UnsafeRawBufferPointer) -> BodyVerdict { answer.read(body) ? .accepted : .refused }

    func restarted() { answer = GRPCUnaryAnswer(limit: limit) }

    func finished(_ outcome: TransferOutcome) { caller.resume(returning: answer.result(outcome, verdict)) }
}
