import Model
import Plans
import Pods
import Store

/// Reads and performs for `FollowStep`.
struct SecretFollower: Sendable {
    let store: RecordStore
    let pools: PoolBoard
    let board: MirrorBoard

    /// Brings a Secret up to date, and returns whether it follows any of Kubernetes.
    func pass(over id: RecordID) async throws -> Bool {
        guard let secret = try await store.find(Secret.self, named: id.name, in: id.namespace),
            let origin = SecretOrigin(annotation: secret.metadata.annotations[SecretOrigin.key]),
            ([origin.namespace] + origin.places.map(\.secret)).allSatisfy(ObjectMeta.isSubdomain)
        else {
            board.note(nil, of: id)
            return false
        }
        var readings: [String: FollowStep.Reading] = [:]
        for pool in try await store.list(EtcdHostPool.self).map(\.metadata.name) where ["", pool].contains(origin.pool)
        {
            // A pool that has not connected yet shows nothing, and `PoolProblem` reports one that cannot.
            guard let api = pools.connection(of: pool)?.api else {
                if origin.pool.isEmpty { continue }
                return true
            }
            readings[pool] = await read(origin, through: api)
        }
        let step: FollowStep = FollowStep(secret, origin, readings) { PEM.certificates($0).joined() }
        if let renewed = step.renewed { try await store.update(renewed) }
        board.note(step.finding, of: id)
        return true
    }

    private func read(_ origin: SecretOrigin, through api: KubernetesAPI) async -> FollowStep.Reading {
        var found: [String: Value] = [:]
        for name in Set(origin.places.map(\.secret)) {
            let requests = ResourceRequests(
                api: api, id: RecordID(Secret.kind, namespace: origin.namespace, name: name))
            do throws(KubernetesError) { found[name] = try await requests.secret(name) } catch {
                return .failed("\(error)")
            }
        }
        return .found(found)
    }
}
