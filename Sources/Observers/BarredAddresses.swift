/// The URLs to which no connection for a cluster may go, whatever its members advertise.
public struct BarredAddresses: Sendable, Equatable {
    /// Whether a URL is barred.
    public let contains: @Sendable (_ url: String) -> Bool

    /// Creates the rule; by default no URL is barred.
    public init(_ contains: @escaping @Sendable (_ url: String) -> Bool = { _ in false }) {
        self.contains = contains
    }

    /// All rules are equal: a rule follows other clusters, whose changes must not renew the connections of this one.
    public static func == (_: BarredAddresses, _: BarredAddresses) -> Bool { true }
}
