/// The limits that keep the memory of an instance bounded, whatever its clients do.
package struct GatewayBounds: Sendable {
    /// The bytes of one request; etcd recommends at most 10 MiB for its own limit.
    package var requestBytes: Int = 16 << 20
    /// The bytes of the headers of one request.
    package var headerBytes: Int = 16 << 10
    /// The bytes of all requests and answers in memory; beyond it, the calls that have stalled the most bytes end.
    package var bufferedBytes: Int = 256 << 20
    /// The open calls of one connection; a client lets further ones wait.
    package var callsPerConnection: Int = 4096
    /// The open calls of all connections.
    package var calls: Int = 100_000
    /// The open calls that a connection may have even beyond that limit, so that no client can lock the others out.
    package var assuredCalls: Int = 16
    /// The connections of clients; the limit of open files may allow fewer.
    package var connections: Int = 65_536
    /// How long a client may take from connecting to its HTTP/2 settings, or to its first request over HTTP/1.1.
    package var greeting: Duration = .seconds(30)

    /// Creates the limits that the documentation states.
    package init() {}
}
