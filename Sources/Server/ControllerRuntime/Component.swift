/// A part of the controller that runs as long as the controller.
public protocol Component: Sendable {
    var name: String { get }

    /// Runs until the task is cancelled; an error stops the whole controller.
    func run() async throws
}
