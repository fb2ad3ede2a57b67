/// What is known about clients that still connect in the old way while a cluster changes to TLS or back.
package enum OldClients: Equatable, Sendable {
    /// None was connected for a while, or a person decided not to wait for them.
    case gone
    /// None is connected, but one was a short time ago.
    case quiet
    /// The number of their connections to each member that has any.
    case connected([String: Int])
    /// The members do not show it, for this reason.
    case unknown(String)
}
