/// Why the members of a cluster cannot be reached with its record; a person must correct a record.
public struct AccessProblem: Error, Sendable, Equatable, CustomStringConvertible {
    /// The reason, in one word for programs.
    public let reason: String
    /// The field, the problem and the remedy.
    public let description: String
    /// The user or the role that the reason is about; nil for other problems.
    public let subject: String?

    public init(reason: String, subject: String? = nil, description: String) {
        self.subject = subject
        self.reason = reason
        self.description = description
    }
}
