import HTTP2
public import Model
import Synchronization
public import Telemetry
import Threads

/// One instance of a gateway: a thread that carries the calls of clients to the members of an etcd cluster.
///
/// The thread owns all state. Other threads reach it only through orders.
public final class GatewayServer: Sendable {
    /// Stores a configuration durably, so that the next process starts from it.
    ///
    /// It may block, and is never called twice at once.
    public typealias Store = @Sendable (GatewayConfiguration) throws -> Void

    private let mailbox: Mailbox
    private let socket: SharedListener

    /// Starts to serve.
    ///
    /// - Parameters:
    ///   - configuration: The configuration; the port 0 lets the system select one.
    ///   - listener: The listening socket of a former process, which the server then owns.
    ///   - logger: Gets the changes of members, holds and drains, and the limits that are reached.
    ///   - store: Called before the server confirms an order that it must remember after a restart.
    /// - Throws: ``GatewayError`` if the port or a certificate cannot be used.
    public convenience init(
        _ configuration: GatewayConfiguration, listener: Int32? = nil, logger: Logger, store: @escaping Store
    ) throws(GatewayError) {
        try self.init(configuration, listener: listener, bounds: GatewayBounds(), logger: logger, store: store)
    }

    /// Starts to serve with other limits than the stated ones.
    package init(
        _ configuration: GatewayConfiguration, listener: Int32? = nil, bounds: GatewayBounds, logger: Logger,
        store: @escaping Store
    ) throws(GatewayError) {
        let setup = try Setup(configuration, former: nil)
        let mailbox = try Mailbox()
        let socket: SharedListener
        if let listener {
            socket = SharedListener(Listener(descriptor: listener))
        } else {
            socket = SharedListener(try Listener(address: configuration.address, port: configuration.port))
        }
        (self.mailbox, self.socket) = (mailbox, socket)
        DetachedThread.start {
            GatewayLoop(setup, bounds: bounds, listener: socket, mailbox: mailbox, logger: logger, store: store).run()
        }
    }

    deinit { mailbox.post { $0?.stop() } }

    /// The listening socket, for the process that takes over; -1 after `retire()`.
    public var listener: Int32 { socket.current.withLock { $0?.descriptor ?? -1 } }

    /// The port at which the server listens; 0 after `retire()`.
    public var port: Int { socket.current.withLock { $0?.port ?? 0 } }

    /// Performs an order.
    ///
    /// The report's `refusal` says why an order was not performed.
    public func obey(_ order: GatewayOrder) async -> GatewayReport {
        await withCheckedContinuation { continuation in
            mailbox.post { loop in
                guard let loop else { return continuation.resume(returning: OrderDesk.stopped) }
                loop.desk.take(order) { continuation.resume(returning: $0) }
            }
        }
    }

    /// Stops accepting, asks clients to connect again, and ends their streams with `Unavailable`.
    ///
    /// It returns when the calls under way are answered, or after 10 seconds.
    public func retire() async { await end { $0.retire() } }

    /// Closes all connections at once, as the end of the process does.
    package func halt() async { await end { $0.stop() } }

    private func end(_ how: @escaping @Sendable (GatewayLoop) -> Void) async {
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            mailbox.post { loop in
                guard let loop else { return continuation.resume() }
                loop.afterEnd.append { continuation.resume() }
                how(loop)
            }
        }
    }
}

/// The listener of a loop, which other threads may read.
final class SharedListener: Sendable {
    let current: Mutex<Listener?>

    init(_ listener: Listener) { current = Mutex(listener) }
}

/// A configuration whose certificates are checked and loaded.
struct Setup: Sendable {
    var configuration: GatewayConfiguration
    let server: TLSContext?
    var credentials: Credentials

    init(_ configuration: GatewayConfiguration, former: Setup?) throws(GatewayError) {
        self.configuration = configuration
        if let former, former.configuration.tls == configuration.tls,
            former.configuration.requiresClientCertificate == configuration.requiresClientCertificate
        {
            server = former.server
        } else {
            server = try Credentials.server(configuration)
        }
        credentials = try Credentials(configuration.cluster, former: former?.credentials)
    }
}
