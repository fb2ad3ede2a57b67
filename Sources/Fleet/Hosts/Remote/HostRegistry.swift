/// Asks the controllers whether this machine still has a record.
public protocol HostRegistry: Sendable {
    /// Whether the machine still has a record.
    ///
    /// - Parameter identity: The certificates of the machine, and the URL of the controller that it joined.
    /// - Returns: false only if the authority of the machine confirms the answer; nil if no controller answers.
    func hasRecord(of identity: HostIdentity) async -> Bool?
}
