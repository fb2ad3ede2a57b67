import ControllerRuntime
import Model
import Plans
import Store

/// Writes the status of traffic policies; the pass over their gateway applies them.
struct TrafficPolicyReconciler: StageReconciler {
    typealias Decider = TrafficPolicyStep
    typealias Object = EtcdTrafficPolicy

    let store: RecordStore
    let keeper: TrafficPolicyKeeper
    let events: EventRecorder

    func facts(of policy: EtcdTrafficPolicy, in _: Timestamp) async throws -> TrafficPolicyStep.Facts {
        let (namespace, name) = (policy.metadata.namespace, policy.spec.gatewayRef.name)
        let gateway = try await store.find(EtcdGateway.self, named: name, in: namespace)
        return TrafficPolicyStep.Facts(
            hasGateway: gateway != nil && gateway?.metadata.deletionTimestamp == nil,
            round: keeper.round(of: RecordID(EtcdGateway.kind, namespace: namespace, name: name)))
    }

    /// Whether only counts changed.
    func isRoutine(_ policy: EtcdTrafficPolicy, since base: EtcdTrafficPolicy) -> Bool {
        var quiet = policy.status
        guard quiet.rules.map(\.name) == base.status.rules.map(\.name) else { return false }
        (quiet.rules, quiet.countedTime) = (base.status.rules, base.status.countedTime)
        return quiet == base.status
    }
}
