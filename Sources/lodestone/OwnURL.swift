import Synchronization

/// The URL under which this controller announces its API; it is known only when the server listens.
final class OwnURL: Sendable {
    private let url: Mutex<String> = Mutex("")

    /// The URL; empty before the server listens.
    var text: String {
        get { url.withLock(\.self) }
        set { url.withLock { $0 = newValue } }
    }
}
