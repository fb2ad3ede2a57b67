import ControllerRuntime
import Inspectors
import Model
import Plans
import Store

/// Changes the clusters of an `EtcdRollout`, wave by wave.
struct WaveReconciler: Reconciler, EffectExecutor {
    let reader: WaveReader
    let store: RecordStore
    let writer: AuthoredWriter
    let events: EventRecorder

    func reconcile(_ rollout: inout EtcdRollout) async throws -> Outcome {
        try await take(try await reader.step(rollout), &rollout, events: events) ?? .settled
    }

    func isRoutine(_ rollout: EtcdRollout, since base: EtcdRollout) -> Bool {
        WaveSummary.isRoutine(rollout.status, since: base.status)
    }

    func perform(_ effect: WaveEffect, for rollout: EtcdRollout) async throws {
        switch effect {
        case .write(let write):
            // The next pass finds the reason of a refusal with a dry run.
            guard case .accepted = await writer(write, rollout, false),
                let cluster = try await store.find(EtcdCluster.self, named: write.name, in: write.namespace)
            else { return }
            let what = rollout.spec.revert ? "restored the former values of" : "set"
            events.normal(
                cluster, "ChangedByFleetRollout",
                "EtcdRollout \(rollout.displayName) has \(what) \(rollout.spec.change.gist)")
        case .inspect(let name, let namespace):
            guard var inspection = try await store.find(EtcdInspection.self, named: name, in: namespace) else { return }
            inspection.metadata.annotations[EtcdInspection.requestKey] = "now"
            // After a conflict, the next pass asks again.
            _ = try? await store.update(inspection)
        case .backUp(let backup):
            do throws(StoreError) {
                try await store.create(backup)
            } catch {
                guard case .alreadyExists = error else { throw error }
            }
        }
    }
}
