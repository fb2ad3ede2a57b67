import Crypto
import Model
import Synchronization
import Transport

/// Serves the machine of this process to controllers: `lodestone host`.
///
/// Only a certificate of the authority for machines with the name of a controller may give orders. A controller that was
/// replaced by another one is refused by its term.
public final class HostAgent: Sendable {
    /// A message for the log of the service.
    public enum Note: Sendable {
        /// Something that an administrator may want to know.
        case info(String)
        /// Something that needs attention.
        case warning(String)
    }

    /// How often the agent checks whether a controller still calls.
    private static let interval = Duration.seconds(1)
    /// The size limit of a request: a piece of a snapshot in base64, or members with their certificates.
    private static let bodyLimit = 16 << 20

    let host: LocalHost
    let identity: HostIdentity
    let log: @Sendable (Note) -> Void
    private let server: HTTPServer
    private let handler: Handler
    private let silence: Duration
    private let registry: (any HostRegistry)?
    /// When the agent last looked for members to start by itself.
    private let lastCheck: Mutex<ContinuousClock.Instant> = Mutex(.now)

    /// Starts to serve a machine.
    ///
    /// - Parameters:
    ///   - host: the machine; it must keep orders (`LocalHost.Options.keepsOrders`).
    ///   - identity: the certificates of the machine.
    ///   - address: the IP address and the port to listen on.
    ///   - silence: how long no controller calls before the agent itself starts members that should run.
    ///   - registry: asks the controllers first whether the machine was removed; nil if they cannot be asked.
    ///   - log: receives messages for the log.
    /// - Throws: `HTTPServerError` if the address or the certificates cannot be used, `NodeError`.
    public init(
        _ host: LocalHost, identity: HostIdentity, listen address: (host: String, port: UInt16),
        silence: Duration = .seconds(60), registry: (any HostRegistry)? = nil,
        log: @escaping @Sendable (Note) -> Void = { _ in }
    ) throws {
        (self.host, self.identity, self.silence, self.log) = (host, identity, silence, log)
        self.registry = registry
        var options = HTTPServerOptions()
        (options.address, options.port) = address
        options.tls = identity.credentials.server
        options.bodyLimit = Self.bodyLimit
        let handler = Handler(host, identity, try HostTerm(below: host.root))
        self.handler = handler
        server = try HTTPServer(options: options) { await handler.answer($0) }
        handler.install = { [server] in _ = try server.replaceCertificates($0) }
    }

    public var port: UInt16 { server.port }

    /// Serves controllers, and keeps the members running, until the task is cancelled.
    ///
    /// The members keep running after that.
    public func run() async {
        await host.adoptMembers()
        handler.isReady.withLock { $0 = true }
        await withTaskGroup { group in
            group.addTask { await self.host.run() }
            group.addTask {
                for await change in self.host.changes { self.handler.board.add(change) }
            }
            group.addTask { await self.restartMembers() }
            await server.run()
            group.cancelAll()
        }
    }

    /// Whether no controller has called for a while.
    private var isAlone: Bool {
        ContinuousClock.now - max(lastCheck.withLock(\.self), handler.lastCall.withLock(\.self)) > silence
    }

    /// The time since a controller last called, or since the start.
    var timeSinceCall: Duration { ContinuousClock.now - handler.lastCall.withLock(\.self) }

    /// Serves with other certificates from now on.
    func replace(_ credentials: HostCredentials) throws { try identity.replace(credentials, install: handler.install) }

    /// Starts members that should run, such as after a restart of the machine, if no controller decides about them.
    ///
    /// A controller that answers may have replaced them on another machine meanwhile. If the machine may have been
    /// removed, its members wait for a controller.
    private func restartMembers() async {
        var isWaiting = false
        while !Task.isCancelled {
            // An error means that the task was cancelled, which the loop checks.
            try? await Task.sleep(for: Self.interval)
            guard isAlone else { continue }
            let hasRecord = await registry?.hasRecord(of: identity)
            // A controller that has called meanwhile decides.
            guard isAlone else { continue }
            if let objection = handler.lastOrder.objection(hasRecord: hasRecord) {
                if !isWaiting { log(.warning("No controller calls, and the agent starts no members: \(objection)")) }
                isWaiting = true
            } else {
                isWaiting = false
                let started = await host.startOrderedMembers()
                if !started.isEmpty {
                    log(.warning("No controller calls, so the agent started \(started.joined(separator: ", "))"))
                }
            }
            lastCheck.withLock { $0 = .now }
        }
    }
}
