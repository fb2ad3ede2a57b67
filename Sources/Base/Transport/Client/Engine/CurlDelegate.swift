/// The callbacks from libcurl to the engine, for HTTP/1.1.
protocol CurlDelegate: AnyObject {
    /// The connection is open and the request will be sent now. This may be called more than once for a request.
    func willSend(_ transfer: Transfer, localPort: Int)
    /// A header line of the answer arrived.
    func didReceiveHeader(_ transfer: Transfer)
    /// Creates a socket for the transfer; -1 on failure.
    func openSocket(for transfer: Transfer, family: Int32, type: Int32, transportProtocol: Int32) -> Int32
    /// Closes the socket of a connection that was open. Other sockets are closed without this call.
    func closeSocket(_ socket: Int32)
    func watch(socket: Int32, tag: Int, reads: Bool, writes: Bool)
    /// Stops watching the socket.
    func forget(socket: Int32)
    /// Requests a call of `CurlMulti.timeOut()` after this time; nil cancels the request.
    func setTimer(tag: Int, milliseconds: Int?)
}
