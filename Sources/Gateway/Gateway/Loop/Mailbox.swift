import Glibc
import Synchronization
import System
import Transport

/// Carries work from other threads to the thread of the loop.
final class Mailbox: Sendable {
    /// Work for the loop; it gets nil if the loop has ended.
    typealias Letter = @Sendable (GatewayLoop?) -> Void

    /// What the loop waits with; a letter wakes it.
    let poller: Poller
    /// The letters; nil after the end of the loop.
    private let letters: Mutex<[Letter]?> = Mutex([])

    init() throws(GatewayError) {
        guard let poller = Poller() else {
            throw GatewayError("the gateway cannot open a file (\(SystemError.text(errno)))")
        }
        self.poller = poller
    }

    deinit { poller.close() }

    func post(_ letter: @escaping Letter) {
        guard letters.withLock({ $0?.append(letter) != nil }) else { return letter(nil) }
        poller.wake()
    }

    /// Removes the letters that have arrived.
    func take() -> [Letter] {
        letters.withLock { letters in
            defer { letters?.removeAll() }
            return letters ?? []
        }
    }

    /// Gives nil to all present and later letters.
    func close() {
        for letter in letters.withLock({ $0.take() }) ?? [] { letter(nil) }
    }
}
