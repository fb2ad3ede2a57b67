/// The observer of a stream.
///
/// It splits the answer into messages for the reader and sends the messages in the outbox.
///
/// `@unchecked Sendable` is correct because only the engine's thread uses the status and the frames. The queue and the
/// outbox have their own locks.
final class GRPCStreamCall: TransferObserver, @unchecked Sendable {
    let verdict: GRPCVerdict
    let outbox = StreamOutbox()
    private let queue = StreamQueue<GRPCMessage, GRPCError>()
    private var status = GRPCStatusReader()
    private var frames: GRPCFrameReader
    private var refusal: GRPCFrameReader.Failure?

    init(_ verdict: GRPCVerdict, partSize: Int?) {
        self.verdict = verdict
        frames = GRPCFrameReader(partSize: partSize)
    }

    func next(onRoom: () -> Void) async -> Result<GRPCMessage?, GRPCError> { await queue.next(onRoom: onRoom) }

    func nextIfHere(onRoom: () -> Void) -> GRPCMessage? { queue.nextIfHere(onRoom: onRoom) }

    /// Ends the stream for its reader and deletes unread messages.
    func fail(_ error: GRPCError) { queue.finish(.failure(error), discarding: true) }

    func received(name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) { status.read(name, value) }

    func received(body: UnsafeRawBufferPointer) -> BodyVerdict {
        guard status.isGRPC else {
            return .accepted
        }
        do throws(GRPCFrameReader.Failure) {
            try frames.read(body) { queue.put($0, byteCount: $0.byteCount) }
            return queue.isFull() ? .filled : .accepted
        } catch {
            refusal = error
            return .refused
        }
    }

    func supplyBody(into buffer: UnsafeMutableRawBufferPointer) -> BodySupply { outbox.take(into: buffer) }

    func restarted() {
        preconditionFailure("A stream is never attempted twice: its messages may have been read.")
    }

    func finished(_ outcome: TransferOutcome) {
        outbox.discard()
        if let refusal {
            queue.finish(.failure(verdict.badAnswer(refusal.sentence)))
        } else if let error = verdict.error(outcome, status, isComplete: frames.isAtBoundary) {
            queue.finish(.failure(error))
        } else {
            queue.finish(.success(()))
        }
    }
}
