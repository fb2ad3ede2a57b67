import Build
import Gateway
import Glibc
import Model
import Hosts
import Synchronization
import System
import Telemetry
import Threads

/// Connects a gateway with its directory: the lock, the stored configuration, and the socket for orders.
///
/// A process of a new executable takes the listening socket from its predecessor, so that no connection is refused.
final class GatewayProcess: Sendable {
    /// The time limit for reading a request or writing its answer.
    private static let patience: Duration = .seconds(20)

    private let server: GatewayServer
    private let control: UnixSocket
    private let logger: Logger
    private let ownership: Ownership
    private let reads: ReadRecordKeeper
    /// Ends when the former process has finished its calls.
    private let predecessor: Task<Void, Never>?
    /// The connection of the next process, which stays open until this one ends.
    private let successor: Mutex<UnixSocket?> = Mutex(nil)
    /// The number of orders that are being performed; a hand-over must not interrupt one.
    private let pending: Mutex<Int> = Mutex(0)

    /// The lock of the directory; only its holder stores configurations.
    private final class Ownership: Sendable {
        let lock: Mutex<FileLock?>

        init(_ lock: FileLock) { self.lock = Mutex(lock) }
    }

    /// Begins to serve clients.
    init(_ directory: GatewayDirectory, takesOver: Bool, logger: Logger) throws {
        // A program that cannot read the configuration must not end the one that serves.
        _ = try Self.configuration(in: directory)
        let former = takesOver ? try Self.takeOver(directory) : nil
        let ownership = Ownership(try Self.lock(directory))
        let configuration = try Self.configuration(in: directory)
        server = try GatewayServer(configuration, listener: former?.listener, logger: logger) { changed in
            try ownership.lock.withLock { lock in
                guard lock != nil else { throw GatewayFailure("another process has taken over") }
                try directory.store(changed)
            }
        }
        control = try UnixSocket.listening(at: directory.socketPath)
        (self.ownership, self.logger) = (ownership, logger)
        reads = ReadRecordKeeper(path: "\(directory.path)/reads.json", server: server) { logger.warning($0) }
        predecessor = former.map { former in
            Task { _ = try? await BlockingTask.run { try former.connection.read() } }
        }
        logger.info(
            former == nil ? "The gateway serves" : "The gateway has taken over from its former process",
            [
                "gateway": .text(configuration.gateway), "version": .text(Version.current),
                "address": .text("\(configuration.address):\(configuration.port)"),
            ])
    }

    /// Answers requests until the task is cancelled or another process takes over, and then finishes the calls.
    func run() async {
        let keeper = Task { await reads.run() }
        await withTaskCancellationHandler {
            await withCheckedContinuation { (ended: CheckedContinuation<Void, Never>) in
                DetachedThread.start {
                    while let connection = self.control.next(timeout: Self.patience) {
                        // After an error the host has left, and repeats its request.
                        Task { try? await BlockingTask.run { try await self.answer(connection) } }
                    }
                    ended.resume()
                }
            }
        } onCancel: {
            control.stop()
        }
        keeper.cancel()
        await keeper.value
        await Task { await self.server.retire() }.value
        logger.info("The gateway has stopped")
    }

    private func answer(_ connection: UnixSocket) async throws {
        guard let line = try connection.read()?.line else { return }
        var report: GatewayReport
        do {
            guard case .order(let order) = try GatewayRequest(line) else { return try await handOver(to: connection) }
            report = await obey(order)
        } catch {
            report = await obey(GatewayOrder())
            report.refusal = "\(error)"
        }
        // The answer of a process that was replaced meanwhile would promise what its successor does not know.
        guard successor.withLock({ $0 == nil }) else { return }
        try connection.write(GatewayAnswer(report).line)
    }

    private func obey(_ order: GatewayOrder) async -> GatewayReport {
        let changes = !order.isQuestion
        // Calls of the former process can still be under way, which neither a hold nor a drain would see.
        if [.hold, .drain].contains(order.action) { await predecessor?.value }
        if changes { pending.withLock { $0 += 1 } }
        defer { if changes { pending.withLock { $0 -= 1 } } }
        var report = await server.obey(order)
        report.version = Version.current
        return report
    }

    private func handOver(to connection: UnixSocket) async throws {
        let refusal = GatewayFailure("a hold or a drain is in effect")
        guard pending.withLock(\.self) == 0 else { throw refusal }
        successor.withLock { $0 = connection }
        let report = await server.obey(GatewayOrder())
        do {
            guard !report.isPaused, pending.withLock(\.self) == 0 else { throw refusal }
            try connection.write(GatewayAnswer(report).line, passing: server.listener)
        } catch {
            successor.withLock { $0 = nil }
            throw error
        }
        ownership.lock.withLock { $0 = nil }
        control.stop()
    }

    // MARK: Starting

    private static func configuration(in directory: GatewayDirectory) throws -> GatewayConfiguration {
        guard let configuration = try directory.configuration() else {
            throw GatewayFailure(
                "\(directory.configurationPath) does not exist; to get a gateway, apply an EtcdGateway")
        }
        return configuration
    }

    private static func takeOver(_ directory: GatewayDirectory) throws -> (connection: UnixSocket, listener: Int32) {
        let connection = try UnixSocket.connected(to: directory.socketPath, timeout: Self.patience)
        let (answer, listener) = try GatewayRequest.handOver.send(over: connection)
        guard let listener else { throw GatewayFailure("the process that serves stays: \(answer.report.refusal)") }
        return (connection, listener)
    }

    /// Takes the lock, which a predecessor releases just after its answer.
    private static func lock(_ directory: GatewayDirectory) throws -> FileLock {
        let deadline = ContinuousClock.now + .seconds(5)
        while true {
            do throws(SystemError) {
                return try FileLock(directory.lockPath)
            } catch {
                guard error.code == EWOULDBLOCK else { throw GatewayFailure("\(directory.lockPath): \(error.reason)") }
                guard .now < deadline else { throw GatewayFailure("another process serves from \(directory.path)") }
                usleep(1_000)
            }
        }
    }
}
