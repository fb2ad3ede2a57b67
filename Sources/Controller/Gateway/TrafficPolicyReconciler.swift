import ControllerRuntime
import Model
import Plans
import Store

/// Writes the status of traffic policies; the pass over their gateway applies them.
struct TrafficPolicyReconciler: Reconciler {
    let store: RecordStore
    let keeper: TrafficPolicyKeeper
    let events: EventRecorder

    func reconcile(_ policy: inout EtcdTrafficPolicy) async throws -> Outcome {
        let (namespace, name) = (policy.metadata.namespace, policy.spec.gatewayRef.name)
        let gateway = try await store.find(EtcdGateway.self, named: name, in: namespace)
        let step = TrafficPolicyStep.step(
            policy, hasGateway: gateway != nil && gateway?.metadata.deletionTimestamp == nil,
            round: keeper.round(of: RecordID(EtcdGateway.kind, namespace: namespace, name: name)), now: .now)
        policy = step.record
        events.record(step.events, for: policy)
        return step.next ?? .settled
    }

    /// Whether only counts changed.
    func isRoutine(_ policy: EtcdTrafficPolicy, since base: EtcdTrafficPolicy) -> Bool {
        var quiet = policy.status
        guard quiet.rules.map(\.name) == base.status.rules.map(\.name) else { return false }
        (quiet.rules, quiet.countedTime) = (base.status.rules, base.status.countedTime)
        return quiet == base.status
    }
}
