import ControllerRuntime
import Members
import Model
import Plans
import Store
import Telemetry

/// Runs the loops of a controller, and keeps them running after a stop signal until no cut-over holds a gateway.
///
/// A sealed instance serves no client, and only a controller can end its seal.
struct CutOverGrace: Component {
    /// How long a cut-over may take to reach its seal, and how long in all; systemd allows 30 s for the stop.
    private static let limits: (seal: Duration, end: Duration) = (.seconds(10), .seconds(20))

    let loops: [any Component]
    let store: RecordStore
    let instances: GatewayInstances
    let seals: SealGate
    let logger: Logger

    var name: String { "loops" }

    func run() async throws {
        // These tasks are not children, so that the cancellation does not reach them.
        let running = Task { try await Manager(loops, logger: logger).run() }
        try await withTaskCancellationHandler {
            try await running.value
        } onCancel: {
            Task {
                await awaitCutOvers()
                running.cancel()
            }
        }
    }

    private func awaitCutOvers() async {
        let start = ContinuousClock.now
        if await isHolding {
            logger.info("The controller ends a cut-over before it stops")
            while ContinuousClock.now - start < Self.limits.seal, await isHolding {
                try? await Task.sleep(for: .milliseconds(100))
            }
        }
        seals.close()
        while await isSealed {
            guard ContinuousClock.now - start < Self.limits.end else {
                return logger.error("A gateway stays sealed, and serves no client until the controller runs again")
            }
            try? await Task.sleep(for: .milliseconds(100))
        }
    }

    /// Whether a stored migration may hold the writes of a gateway.
    private var isHolding: Bool {
        get async {
            guard let gateways = try? await store.readable(EtcdGateway.self).objects, !gateways.isEmpty,
                let migrations = try? await store.readable(EtcdMigration.self).objects
            else { return false }
            return gateways.contains { gateway in
                GatewayHandover.isHeld(
                    gateway.clusterName, by: migrations.filter { $0.metadata.namespace == gateway.metadata.namespace })
            }
        }
    }

    /// Whether an instance that was ordered to seal still holds; the order may be under way.
    private var isSealed: Bool {
        get async {
            var order = GatewayOrder()
            order.patience = .zero
            return await instances.send(order, to: seals.recent).contains { answer in
                answer.report?.hold.map { ![.released, .expired].contains($0.phase) } ?? false
            }
        }
    }
}
