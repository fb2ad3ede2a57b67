// libcurl silently repeats a request when a reused connection is reset before the response, so a change could be made
// twice. No option disables this. A *rider*, the request that reuses a connection, may therefore not open sockets, so the
// repeated request fails. The engine also watches idle connections and shuts down the socket of one that the server has
// closed, so that libcurl does not reuse it. If the last message of TLS is still unread there, libcurl takes the socket
// for alive. A rider that gets it is stopped before it sends anything, and starts again on a new connection.
import Glibc
import Synchronization

extension EngineLoop: CurlDelegate {
    func willSend(_ transfer: Transfer, localPort: Int) {
        if transfer.isRider, endedPorts.contains(localPort) {
            transfer.wasRefusedSocket = true
            return
        }
        register(transfer, localPort: localPort)
        transfer.wasStarted = true
        transfer.attemptWasStarted = true
        // The idle timeout of a call applies from now on.
        if transfer.request.kind == .call {
            hasBegun(transfer)
        }
    }

    func didReceiveHeader(_ transfer: Transfer) { hasBegun(transfer) }

    func openSocket(for transfer: Transfer, family: Int32, type: Int32, transportProtocol: Int32) -> Int32 {
        guard !transfer.isRider else {
            transfer.wasRefusedSocket = true
            return -1
        }
        let socket = ClientSocket.open(family: family, type: type, transportProtocol: transportProtocol)
        guard socket >= 0 else {
            transfer.lacksDescriptors = errno == EMFILE || errno == ENFILE
            return -1
        }
        transfer.madeSockets.append(socket)
        return socket
    }

    /// Counts the new connection of an opener.
    ///
    /// This is possible only after it is open. Before that libcurl closes sockets without a callback, and may have
    /// created several, one for each address of a host name. The local port identifies the right one.
    private func register(_ transfer: Transfer, localPort: Int) {
        guard !transfer.isRider,
            let socket = transfer.madeSockets.first(where: { ClientSocket.localPort(of: $0) == localPort })
        else {
            return
        }
        transfer.madeSockets = []
        sockets[socket] = OpenSocket(pool: transfer.pool, key: transfer.pool.key, localPort: localPort)
        transfer.pool.opened()
        transfer.holdsConnection = true
        transfer.pool.occupied()
        counters.connectionsOpened.add(1, ordering: .relaxed)
    }

    func closeSocket(_ socket: Int32) {
        poller.forget(socket)
        if let open = sockets.removeValue(forKey: socket) {
            endedPorts.remove(open.localPort)
            open.pool?.closed()
            counters.connectionsClosed.add(1, ordering: .relaxed)
        }
        _ = Glibc.close(socket)
    }

    func watch(socket: Int32, tag: Int, reads: Bool, writes: Bool) {
        poller.watch(socket, tag: tag, reads: reads, writes: writes)
    }

    func forget(socket: Int32) {
        if sockets[socket] == nil {
            poller.forget(socket)
        } else {
            poller.watchEnd(of: socket)
        }
    }

    /// Shuts down an idle connection that is closed or no longer wanted, so that no request uses it.
    func idleConnectionEnded(_ socket: Int32) {
        if let open = sockets[socket] {
            ClientSocket.shutDown(socket)
            endedPorts.insert(open.localPort)
        }
    }

    func setTimer(tag: Int, milliseconds: Int?) {
        timers[tag] = milliseconds.map { .now + .milliseconds($0) }
    }
}
