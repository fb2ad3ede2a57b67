/// A check that must pass before the controller is ready.
public struct ReadinessCheck: Sendable {
    /// The name of the check, in one word.
    public let name: String
    /// Whether a problem is only shown, because an orchestrator must not take the API away for it.
    public let isAdvisory: Bool
    /// Returns the problem in a sentence; nil if the check passes.
    public let problem: @Sendable () async -> String?

    /// Creates a check.
    ///
    /// - Parameters:
    ///   - name: The name of the check, in one word.
    ///   - isAdvisory: Whether the controller stays ready with a problem.
    ///   - problem: Returns the problem; it runs at every probe and must finish within two seconds.
    public init(_ name: String, isAdvisory: Bool = false, problem: @escaping @Sendable () async -> String?) {
        self.name = name
        self.isAdvisory = isAdvisory
        self.problem = problem
    }
}
