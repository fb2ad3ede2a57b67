import Model
import Plans
import Pods
import Store

struct SecretFollower: StageWorker {
    typealias Decider = FollowedSecretStage

    let id: RecordID
    let store: RecordStore
    let pools: PoolBoard
    let interval: Duration

    func facts(of _: Finding?, in _: Timestamp) async throws -> Decider.Facts {
        guard let secret = try await store.find(Secret.self, named: id.name, in: id.namespace),
            let origin = SecretOrigin(annotation: secret.metadata.annotations[SecretOrigin.key]),
            ([origin.namespace] + origin.places.map(\.secret)).allSatisfy(ObjectMeta.isSubdomain)
        else { return .unfollowed }
        var readings: [String: FollowStep.Reading] = [:]
        for pool in try await store.list(EtcdHostPool.self).map(\.metadata.name) where ["", pool].contains(origin.pool)
        {
            guard let api = pools.connection(of: pool)?.api else {
                if origin.pool.isEmpty { continue }
                return .unconnected(interval: interval)
            }
            readings[pool] = await read(origin, through: api)
        }
        return .read(secret, origin, readings, interval: interval) { PEM.certificates($0).joined() }
    }

    func perform(_ effect: Decider.Effect, for _: Finding?, noting _: inout Decider.Facts) async throws {
        switch effect {
        case .store(let secret): try await store.update(secret)
        }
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
