/// A check that must pass before the controller is ready.
public struct ReadinessCheck: Sendable {
    /// The name of the check, in one word.
    public let name: String
    /// Returns the problem in a sentence; nil if the check passes.
    public let problem: @Sendable () async -> String?

    /// Creates a check.
    ///
    /// - Parameters:
    ///   - name: The name of the check, in one word.
    ///   - problem: Returns the problem; it runs at every probe and must finish within two seconds.
    public init(_ name: String, problem: @escaping @Sendable () async -> String?) {
        self.name = name
        self.problem = problem
    }
}
