public import Telemetry

/// Runs the components of the controller together; if one fails, all stop.
public struct Manager: Sendable {
    private let components: [any Component]
    private let logger: Logger

    public init(_ components: [any Component], logger: Logger) {
        self.components = components
        self.logger = logger
    }

    /// Runs all components until the task is cancelled; each one finishes what it must not leave incomplete.
    ///
    /// - Throws: The error of the first component that failed.
    public func run() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for component in components {
                group.addTask {
                    do {
                        try await component.run()
                    } catch  where !Task.isCancelled {
                        logger.error(
                            "A component of the controller failed; the controller stops",
                            [
                                "part": .text(component.name), "error": .text("\(error)"),
                            ])
                        throw error
                    }
                }
            }
        }
    }
}
