package import Model

/// A long effect, which runs outside the loops on a ``JobBoard``.
///
/// A job can start again at any time, because its state does not survive the controller.
package protocol Job<Progress, Output>: Sendable {
    associatedtype Progress: Sendable = Never
    associatedtype Output: Sendable

    /// The name of the job, unique for its record on its board.
    var name: String { get }
    /// What the job needs and may have to wait for, such as a storage.
    var resource: String { get }
    /// How long the job waits when it is started again after failures.
    var retries: Backoff { get }

    /// Does the work, and ends early if its task is cancelled.
    @concurrent func run(_ handle: JobHandle<Progress>) async throws -> Output
}

extension Job {
    /// By default a job waits for nothing but its turn.
    package var resource: String { "" }
    package var retries: Backoff { .jobs }
}

extension Backoff {
    /// The delays of most jobs.
    package static let jobs: Backoff = Backoff(first: .seconds(1), cap: .seconds(60))
    /// The delays of jobs that clients wait for, and whose steps store the longer ones in the record.
    package static let urgentJobs: Backoff = Backoff(first: .milliseconds(100), cap: .seconds(1))
    /// The delays of jobs that no client waits for, and whose requests a storage may bill.
    package static let chores: Backoff = Backoff(first: .seconds(5), cap: .seconds(600))
}

extension JobBoard {
    /// Starts a job, unless the record already has one of this name, in any state.
    @discardableResult
    package func start(_ job: some Job<Progress, Output>, for record: some Resource) -> Bool {
        start(job.name, for: record, needing: job.resource, retries: job.retries) { try await job.run($0) }
    }

    /// The state of a job; its result stays on the board.
    package func peek(_ job: String, for record: some Resource) -> JobState<Progress, Output> {
        switch state(of: job, for: record) {
        case nil: .absent
        case .waiting: .waiting
        case .running(let progress): .running(progress)
        case .finished(.success(let output)): .succeeded(output)
        case .finished(.failure(is CancellationError)): .cancelled
        case .finished(.failure(let error)): .failed(error)
        }
    }

    /// The state of a job; one that has ended is returned once and then absent.
    package func collect(_ job: String, for record: some Resource) -> JobState<Progress, Output> {
        defer { _ = takeResult(of: job, for: record) }
        return peek(job, for: record)
    }
}
