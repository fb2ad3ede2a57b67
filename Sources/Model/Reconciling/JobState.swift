/// The state of a long effect, as a step sees it.
package indirect enum JobState<Progress: Sendable, Output: Sendable>: Sendable {
    /// The record has no such job: none was started, its result was collected, or the controller restarted.
    case absent
    /// The job waits for others to end, or for the delay after its last failure.
    case waiting
    /// The job is running; with its last reported progress.
    case running(Progress?)
    case succeeded(Output)
    case failed(any Error)
    case cancelled

    /// Whether the job waits or runs.
    package var isUnderway: Bool {
        switch self {
        case .waiting, .running: true
        case .absent, .succeeded, .failed, .cancelled: false
        }
    }

    /// Whether the job has a result, which stays on its board until it is collected.
    package var hasEnded: Bool {
        switch self {
        case .succeeded, .failed, .cancelled: true
        case .absent, .waiting, .running: false
        }
    }
}
