import Glibc
import Model
import System

/// The socket at which an instance accepts clients.
struct Listener: Sendable {
    let descriptor: Int32

    /// Uses a socket that listens already.
    init(descriptor: Int32) {
        self.descriptor = descriptor
        _ = fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) | O_NONBLOCK)
        _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
    }

    /// Binds a port; 0 lets the system select one.
    init(address: String, port: Int) throws(GatewayError) {
        guard let place = SocketAddress.all(host: ListeningAddress.of(host: address), port: port, asksDNS: false).first
        else {
            throw GatewayError("the gateway cannot listen at \"\(address)\": it is not an IP address")
        }
        let socket = place.openSocket()
        guard socket >= 0, place.pass(to: { bind(socket, $0, $1) }) == 0, listen(socket, 4096) == 0 else {
            let reason = errno == EADDRINUSE ? "another program uses the port" : SystemError.text(errno)
            if socket >= 0 { _ = Glibc.close(socket) }
            throw GatewayError("the gateway cannot listen at \(address), port \(port): \(reason)")
        }
        descriptor = socket
    }

    var port: Int { SocketAddress.written { getsockname(descriptor, $0, $1) }.address.port }

    /// Accepts a connection; its descriptor is -1 with `errno` if there is none.
    func accept() -> (result: Int32, address: SocketAddress) {
        let accepted = SocketAddress.written { Glibc.accept(descriptor, $0, $1) }
        if accepted.result >= 0 {
            _ = fcntl(accepted.result, F_SETFL, O_NONBLOCK)
            _ = fcntl(accepted.result, F_SETFD, FD_CLOEXEC)
        }
        return accepted
    }

    func close() { _ = Glibc.close(descriptor) }
}
