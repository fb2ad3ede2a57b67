import ControllerRuntime
import Model
import Plans
import Store
import Synchronization

/// Gives the pass over a gateway the rules of its policies, and the policies the counts of its instances.
///
/// The rounds are only in memory: after a restart the instances get equal shares until their next report.
final class TrafficPolicyKeeper: Sendable {
    private let store: RecordStore
    private let wakeups: Wakeups
    private let observations: ObservationBoard
    private let rounds: Mutex<[RecordID: TrafficPolicyRound]> = Mutex([:])

    init(store: RecordStore, wakeups: Wakeups, observations: ObservationBoard) {
        (self.store, self.wakeups, self.observations) = (store, wakeups, observations)
    }

    /// A changed policy concerns the gateway that it names, and the one that it named before.
    static let changes: RelatedRecords = RelatedRecords(EtcdTrafficPolicy.kind, when: .generation || .deletion) {
        guard let name = $0.document[path: "spec", "gatewayRef", "name"]?.string else { return [] }
        return [RecordID(EtcdGateway.kind, namespace: $0.id.namespace, name: name)]
    }

    /// Begins a round, which has the limits of each instance.
    func begin(_ gateway: EtcdGateway, at now: Timestamp) async throws -> TrafficPolicyRound {
        let query = StoreQuery(EtcdTrafficPolicy.kind, namespace: gateway.metadata.namespace)
        // A policy that another version wrote must not keep the instances from following their cluster.
        let policies = try await store.list(query).records.compactMap { try? $0.decoded(as: EtcdTrafficPolicy.self) }
        let health = observations.health(
            of: "\(gateway.metadata.namespace)/\(gateway.clusterName)", notOlderThan: .seconds(3600))
        return TrafficPolicyRound(
            gateway, policies: policies, observedQuota: health?.quota, after: round(of: RecordID(of: gateway)), now: now
        )
    }

    /// Ends a round with the results of the calls to the instances.
    func end(_ round: TrafficPolicyRound, of gateway: EtcdGateway, results: [Int: GatewayResult]) {
        var round = round
        for case (let number, .report(let report)) in results { round.counts[number] = report.limits }
        let isKept = !round.policies.isEmpty && gateway.metadata.deletionTimestamp == nil
        rounds.withLock { $0[RecordID(of: gateway)] = isKept ? round : nil }
        for name in round.policies.keys {
            wakeups.wake(RecordID(EtcdTrafficPolicy.kind, namespace: gateway.metadata.namespace, name: name))
        }
    }

    func round(of gateway: RecordID) -> TrafficPolicyRound? { rounds.withLock { $0[gateway] } }
}
