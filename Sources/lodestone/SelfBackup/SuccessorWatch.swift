import Archive
import Client
import ControllerRuntime
import Glibc
import Model
import System
import Telemetry

/// Answers a restore that asks whether this controller runs, and ends the process if a restore has replaced it.
///
/// A storage that does not answer stops nothing: it may itself depend on a cluster that this controller has to start.
struct SuccessorWatch: Component {
    /// How long a start waits for the storage.
    private static let patience: Duration = .seconds(20)

    let name: String = "watch for a successor"
    let storage: SelfBackupStorage
    let interval: Duration
    let data: String
    /// The term of this controller's orders; nil while one of several has not read it.
    let term: @Sendable () -> Int64?
    let logger: Logger

    var generation: Int64? { term().map { $0 / ControllerSignals.termsPerGeneration } }

    /// Fails if the controller of a data directory has ever seen a successor, whatever its options are now.
    static func requireNone(in data: String) throws {
        if File.size(mark(in: data)) != nil { throw CommandFailure(refusal) }
    }

    private static func mark(in data: String) -> String { "\(data)/api/replaced" }

    private static let refusal: String =
        "another controller was restored from the backup of this one, and runs the fleet now. Disable this one. To use "
        + "this machine again, stop the other controller and run \"lodestone controller restore --replace\" here"

    func run() async {
        var hasFailed: Bool = false
        while (try? await Task.sleep(for: interval)) != nil {
            do {
                try await check()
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
    func checkFirst() async {
        // `run` repeats the check, and logs its error.
        await Patience.wait(atMost: Self.patience) { try? await check() }
    }

    func check() async throws {
        try await storage.use { _, signals in
            let found: [ControllerSignals.Signal: Set<Int64>] = try await signals.read()
            if let generation {
                let newest: Int64 = found[.generation]?.max() ?? -1
                if newest > generation { stop() }
                if newest < generation { try await signals.send(.generation, generation) }
            }
            for number in found[.question, default: []].subtracting(found[.answer] ?? []) {
                logger.info("The controller answers a question of \"lodestone controller restore\" in the storage")
                try await signals.send(.answer, number)
            }
        }
    }

    /// An orderly stop would complete writes, such as those of the change log.
    private func stop() -> Never {
        // Without the mark, the next start finds the signal again.
        try? File.replace(Self.mark(in: data), with: Array("\(Timestamp.now)\n".utf8))
        logger.error("This process stops at once", ["reason": .text(Self.refusal)])
        _exit(1)
    }
}
