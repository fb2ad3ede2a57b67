import API
import Model
import Store
import Synchronization

/// Lets the loops write through the API's checks; the API is created after their services.
final class AuthorLink: Sendable {
    private let writes: Mutex<AuthoredWrites?> = Mutex(nil)

    func connect(to server: APIServer) { writes.withLock { $0 = server.authoredWrites } }

    func make(
        _ write: AuthoredWrite, for rollout: EtcdRollout, isTrial: Bool, in store: RecordStore
    ) async -> AuthoredWrite.Answer {
        await writes.withLock(\.self)?.make(write, for: rollout, isTrial: isTrial, in: store)
            ?? .unavailable("the controller is still starting")
    }

    func make(_ write: MirroredWrite, in store: RecordStore) async -> AuthoredWrite.Answer {
        await writes.withLock(\.self)?.make(write, in: store) ?? .unavailable("the controller is still starting")
    }
}
