/// Whether a failed request reached the server, as far as the client knows.
public enum Sent: Sendable, Hashable {
    /// No byte of the request was sent, so it had no effect.
    case no
    /// The server answered.
    case yes
    /// The request was sent at least partly, but no complete answer arrived. It may have taken effect.
    case unknown
}
