import Model
import Plans
import Synchronization

/// Remembers which gateways this controller has sealed, and allows no further seal when the controller is about to stop.
final class SealGate: Sendable {
    private struct State {
        var isClosed: Bool = false
        var seals: [(time: ContinuousClock.Instant, gateways: [EtcdGateway])] = []

        var recent: [(time: ContinuousClock.Instant, gateways: [EtcdGateway])] {
            seals.filter { ContinuousClock.now - $0.time < .seconds(60) }
        }
    }

    private let state: Mutex<State> = Mutex(State())

    /// The gateways that got a seal in the last minute.
    var recent: [EtcdGateway] { state.withLock { $0.recent.flatMap(\.gateways) } }

    /// Notes that these gateways get a seal now.
    ///
    /// - Throws: `MigrationFailure` if the gate is closed.
    func admit(_ gateways: [EtcdGateway]) throws(MigrationFailure) {
        let isClosed = state.withLock { state in
            if !state.isClosed { state.seals = state.recent + [(.now, gateways)] }
            return state.isClosed
        }
        if isClosed { throw MigrationFailure("ControllerStopping", "the controller is stopping", .again) }
    }

    func close() { state.withLock { $0.isClosed = true } }
}
