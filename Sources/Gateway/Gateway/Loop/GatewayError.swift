/// The reason why a gateway cannot start or cannot use a configuration.
public struct GatewayError: Error, Equatable, CustomStringConvertible {
    /// The problem, and the remedy if there is one.
    public let description: String

    init(_ description: String) { self.description = description }
}
