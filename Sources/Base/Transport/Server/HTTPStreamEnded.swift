/// Why a stream accepts no more bytes.
public enum HTTPStreamEnded: Error, Sendable, Equatable, CustomStringConvertible {
    /// The client closed the connection, or the connection broke.
    case clientLeft
    /// The client read too slowly and was disconnected.
    case clientTooSlow
    case serverStopping
    case cancelled

    public var description: String {
        switch self {
        case .clientLeft: "the client closed this stream"
        case .clientTooSlow: "the client read this stream too slowly, so the server closed it"
        case .serverStopping: "the server is stopping and closed this stream"
        case .cancelled: "the writer of this stream was cancelled"
        }
    }
}
