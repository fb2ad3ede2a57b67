import Glibc

/// Operations on the socket of a connection that libmicrohttpd does not offer.
extension MicroHTTPConnection {
    /// Closes the connection.
    ///
    /// The daemon detects this when it resumes or polls the connection.
    func disconnect() {
        shutdown(descriptor, Int32(SHUT_RDWR))
    }

    /// Whether the client closed its side.
    ///
    /// The daemon does not poll suspended connections.
    var isAbandoned: Bool {
        let hangUp = Int16(POLLERR | POLLHUP) | 0x2000 /* POLLRDHUP */
        var watched = pollfd(fd: descriptor, events: 0x2000, revents: 0)
        return poll(&watched, 1, 0) > 0 && watched.revents & hangUp != 0
    }
}
