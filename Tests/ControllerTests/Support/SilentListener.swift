import Glibc
import TestSupport

/// An address that accepts connections until the kernel's queue is full and never answers: first like a suspended
/// process, then like a host that drops every packet.
final class SilentListener: Sendable {
    let url: String
    private let descriptor: Int32

    init() throws {
        let (descriptor, port) = try TestSocket.listen(backlog: 128)
        self.descriptor = descriptor
        url = "http://127.0.0.1:\(port)"
    }

    deinit {
        close(descriptor)
    }
}
