import ControllerRuntime
import Inspectors
import Model
import Plans
import Store

/// Changes the clusters of an `EtcdRollout`, wave by wave.
struct WaveReconciler: StageReconciler {
    typealias Decider = WaveStep
    typealias Object = EtcdRollout

    let reader: WaveReader
    let store: RecordStore
    let writer: AuthoredWriter
    let events: EventRecorder

    func facts(of rollout: EtcdRollout, in _: Timestamp) async throws -> WaveFacts {
        var facts: WaveFacts = rollout.isOver ? WaveFacts() : try await reader.facts(for: rollout)
        facts.time = .now
        return facts
    }

    func finishedWork(_ rollout: EtcdRollout, since base: EtcdRollout, at now: Timestamp) -> [JournalWrite] {
        FinishedWork.entries(of: rollout, since: base, at: now)
    }

    func isRoutine(_ rollout: EtcdRollout, since base: EtcdRollout) -> Bool {
        WaveSummary.isRoutine(rollout.status, since: base.status)
    }

    func perform(_ effect: WaveEffect, for rollout: EtcdRollout, noting facts: inout WaveFacts) async throws {
        switch effect {
        case .tryOut(let writes): await reader.answer(writes, for: rollout, in: &facts)
        case .rememberReads: reader.rememberReads(in: facts, at: .now)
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
