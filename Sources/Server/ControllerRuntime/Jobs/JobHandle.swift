import Synchronization

/// Connects a job with its board: the job reads the time and reports progress, and the board can cancel the job.
public final class JobHandle<Progress: Sendable>: Sendable {
    public let clock: any JobClock
    private let reported = Mutex<Progress?>(nil)
    private let cancellation: AsyncStream<Never>
    private let canceller: AsyncStream<Never>.Continuation

    init(clock: any JobClock) {
        self.clock = clock
        (cancellation, canceller) = AsyncStream.makeStream()
    }

    /// Reports the progress of the work; cheap enough to call for every block of data.
    public func report(_ progress: Progress) {
        reported.withLock { $0 = progress }
    }

    var progress: Progress? { reported.withLock { $0 } }

    func cancel() {
        canceller.finish()
    }

    /// Runs the work in a task that ``cancel()`` stops.
    func run<Output: Sendable>(
        _ work: @escaping @Sendable (JobHandle<Progress>) async throws -> Output
    ) async -> Result<Output, any Error> {
        await withTaskGroup(of: Result<Output, any Error>?.self) { group in
            group.addTask {
                do {
                    return .success(try await work(self))
                } catch {
                    return .failure(error)
                }
            }
            group.addTask {
                for await _ in self.cancellation {}
                return nil
            }
            var result: Result<Output, any Error>?
            var isCancelled = false
            for await part in group {
                if let part { result = part } else if result == nil { isCancelled = true }
                group.cancelAll()
            }
            // Cancelled work may end with any error, such as a closed connection. That error is not its own failure.
            if isCancelled, case .failure = result { return .failure(CancellationError()) }
            return result ?? .failure(CancellationError())
        }
    }
}
