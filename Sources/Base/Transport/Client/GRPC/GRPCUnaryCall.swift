/// The observer of a unary call.
///
/// It keeps the answer, and resumes the caller at the end.
///
/// `@unchecked Sendable` is correct because only the engine's thread uses it during the transfer, and no thread uses it
/// afterwards.
final class GRPCUnaryCall: TransferObserver, @unchecked Sendable {
    private let verdict: GRPCVerdict
    private let caller: CheckedContinuation<Result<GRPCMessage, GRPCError>, Never>
    private var answer: GRPCUnaryAnswer = GRPCUnaryAnswer()

    init(_ verdict: GRPCVerdict, _ caller: CheckedContinuation<Result<GRPCMessage, GRPCError>, Never>) {
        self.verdict = verdict
        self.caller = caller
    }

    func received(name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) { answer.status.read(name, value) }

    func received(body: UnsafeRawBufferPointer) -> BodyVerdict { answer.read(body) ? .accepted : .refused }

    func restarted() { answer = GRPCUnaryAnswer() }

    func finished(_ outcome: TransferOutcome) { caller.resume(returning: answer.result(outcome, verdict)) }
}
