import Synchronization
import Archive
import ControllerRuntime
import Model
import Plans
import System
package import Telemetry

/// Answers a restore that asks whether this controller runs, and ends the process if a restore has replaced it.
///
/// A storage that does not answer stops nothing: it may itself depend on a cluster that this controller has to start.
package struct SuccessorWatch: Component {
    /// How long a start waits for the storage.
    private static let patience: Duration = .seconds(20)

    package let name: String = "watch for a successor"
    let storage: SelfBackupStorage
    let interval: Duration
    let data: String
    /// The term of this controller's orders; nil while one of several has not read it.
    let term: @Sendable () -> Int64?
    let logger: Logger
    /// Ends the process at once; an orderly stop would complete writes, such as those of the change log.
    let halt: @Sendable () -> Void

    package init(
        storage: SelfBackupStorage, interval: Duration, data: String, term: @escaping @Sendable () -> Int64?,
        logger: Logger, halt: @escaping @Sendable () -> Void
    ) {
        self.storage = storage
        self.interval = interval
        self.data = data
        self.term = term
        self.logger = logger
        self.halt = halt
    }

    /// In a storage with a bell: how often the controller asks for it, and how often it lists the signals anyway.
    var bellInterval: Duration { interval * 2 }
    var listingInterval: Duration { interval * 70 }

    var generation: Int64? { term().map { $0 / ControllerSignals.termsPerGeneration } }

    /// Fails if the controller of a data directory has ever seen a successor, whatever its options are now.
    package static func requireNone(in data: String) throws {
        if File.size(mark(in: data)) != nil { throw TerminalError(refusal) }
    }

    private static func mark(in data: String) -> String { "\(data)/api/replaced" }

    private static let refusal: String =
        "another controller was restored from the backup of this one, and runs the fleet now. Disable this one. To use "
        + "this machine again, stop the other controller and run \"lodestone controller restore --replace\" here"

    package func run() async {
        var hasFailed: Bool = false
        var pause: Duration = interval
        while (try? await Task.sleep(for: pause)) != nil {
            do {
                var isDue: Bool = true
                try await storage.use { _, signals in
                    pause = signals.hasBell ? bellInterval : interval
                    guard let generation, let last = storage.listed.withLock(\.self),
                        .now - last + pause < listingInterval
                    else { return }
                    isDue = try await signals.isRinging(for: generation)
                }
                if isDue { try await check() }
                hasFailed = false
            } catch {
                if !hasFailed, !Task.isCancelled {
                    logger.warning(
                        "The controller cannot check whether another one has replaced it", ["error": .text("\(error)")])
                }
                hasFailed = true
            }
        }
    }

    /// Checks before the controller begins to work; it returns in time even if a file system hangs.
    package func checkFirst() async {
        // `run` repeats the check, and logs its error.
        await Patience.wait(atMost: Self.patience) { try? await check() }
    }

    func check() async throws {
        try await storage.use { _, signals in
            let own: Int64? = generation
            for duty in try await signals.fence().duties(ofGeneration: own) {
                switch duty {
                case .stop: try stop()
                case .announce(let generation):
                    // A restore that could not write has rung no bell.
                    if generation > 0, signals.hasBell { try await signals.send(.bell, generation) }
                    try await signals.send(.generation, generation)
                case .answer(let question):
                    logger.info("The controller answers a question of \"lodestone controller restore\" in the storage")
                    try await signals.send(.answer, question)
                }
            }
            storage.listed.withLock { $0 = own == nil ? nil : .now }
        }
    }

    private func stop() throws {
        // Without the mark, the next start finds the signal again.
        try? File.replace(Self.mark(in: data), with: Array("\(Timestamp.now)\n".utf8))
        logger.error("This process stops at once", ["reason": .text(Self.refusal)])
        halt()
        throw TerminalError(Self.refusal)
    }
}
