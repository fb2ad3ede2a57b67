/// The answer to a unary call, as far as it has arrived.
struct GRPCUnaryAnswer {
    /// The headers and trailers.
    var status: GRPCStatusReader = GRPCStatusReader()
    private let limit: Int?
    private var frames: GRPCFrameReader
    private var message: GRPCMessage?
    private var count: Int = 0
    private var refusal: GRPCFrameReader.Failure?

    /// Creates an empty answer; see `CallOptions.answerLimit`.
    init(limit: Int? = nil) {
        self.limit = limit
        frames = GRPCFrameReader(limit: limit ?? GRPCFrameReader.limit)
    }

    /// Reads a part of the body; false if the rest is of no use.
    mutating func read(_ body: UnsafeRawBufferPointer) -> Bool {
        // The body of another protocol is ignored. The verdict reports that the server does not support gRPC.
        guard status.isGRPC else { return true }
        var (last, count) = (message, count)
        defer { (message, self.count) = (last, count) }
        do throws(GRPCFrameReader.Failure) {
            try frames.read(body) { (last, count) = ($0, count + 1) }
            return true
        } catch {
            refusal = error
            return false
        }
    }

    /// The result of the call after its end.
    func result(_ outcome: TransferOutcome, _ verdict: GRPCVerdict) -> Result<GRPCMessage, GRPCError> {
        if let limit, case .tooLong(let byteCount)? = refusal { return .failure(verdict.tooLarge(byteCount, limit)) }
        if let refusal { return .failure(verdict.badAnswer(refusal.sentence)) }
        if let error = verdict.error(outcome, status, isComplete: frames.isAtBoundary) { return .failure(error) }
        guard count == 1, let message else {
            return .failure(verdict.badAnswer("the server answered with \(count) messages instead of one"))
        }
        return .success(message)
    }
}
