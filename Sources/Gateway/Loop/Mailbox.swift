import CPlatform
import Glibc
import Synchronization
import System

/// Carries work from other threads to the thread of the loop.
final class Mailbox: Sendable {
    /// Work for the loop; it gets nil if the loop has ended.
    typealias Letter = @Sendable (GatewayLoop?) -> Void

    /// The descriptor that becomes readable when a letter arrives.
    let bell: Int32
    /// The letters; nil after the end of the loop.
    private let letters: Mutex<[Letter]?> = Mutex([])

    init() throws(GatewayError) {
        let bell = eventfd(0, Int32(EFD_CLOEXEC | EFD_NONBLOCK))
        guard bell >= 0 else { throw GatewayError("the gateway cannot open a file (\(SystemError.text(errno)))") }
        self.bell = bell
    }

    deinit { _ = Glibc.close(bell) }

    func post(_ letter: @escaping Letter) {
        guard letters.withLock({ $0?.append(letter) != nil }) else { return letter(nil) }
        var one: UInt64 = 1
        _ = write(bell, &one, 8)
    }

    /// Removes the letters that have arrived.
    func take() -> [Letter] {
        var count: UInt64 = 0
        _ = read(bell, &count, 8)
        return letters.withLock { letters in
            defer { letters?.removeAll() }
            return letters ?? []
        }
    }

    /// Gives nil to all present and later letters.
    func close() {
        for letter in letters.withLock({ $0.take() }) ?? [] { letter(nil) }
    }
}
