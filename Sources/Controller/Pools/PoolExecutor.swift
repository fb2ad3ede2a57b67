import ControllerRuntime
import Model
import Hosts
import Plans
import Pods
import Store
import Synchronization

/// Performs the effects of a pass over a pool.
///
/// The facts can be a moment old. A write that finds its work done, or its object replaced, is no failure.
struct PoolExecutor: Sendable {
    /// The answer to a dry run that has failed.
    private struct Objection: Error {
        let text: String
    }

    /// How long a pass writes; what is left belongs to the next one, which has newer facts.
    private static let limit: Duration = .seconds(15)
    /// Without this query, Kubernetes drops the fields that it does not know.
    private static let strict: String = "?fieldValidation=Strict"

    let store: RecordStore
    let wakeups: Wakeups
    /// Creates a key and a certificate for a host.
    let credentials: @Sendable (EtcdHost) async throws -> HostCredentials

    /// Performs the effects in their order, and returns why some have failed.
    ///
    /// - Throws: `StoreError`, `CryptoError`.
    func perform(_ step: PoolStep, through connection: PoolConnection) async throws -> [String] {
        connection.foreignObjects.withLock { $0 = $0.filter { !step.owns($0.key) } }
        let end = ContinuousClock.now + Self.limit
        var (refusals, byHost): ([String], [String: String]) = ([], [:])
        var irreplaceable: Set<String> = []
        for effect in step.effects where ContinuousClock.now < end {
            do {
                try await perform(effect, connection)
            } catch let objection as Objection {
                refusals.append(objection.text)
                irreplaceable.insert(effect.key.name)
            } catch let error as KubernetesError {
                let words = PodDryRun.explaining(error.description.withoutFullStop)
                refusals.append("\(effect.key): \(words)")
                switch effect {
                case .create, .recreate: byHost[Self.host(of: effect) ?? effect.key.name] = words
                default: break
                }
                // The others would wait for the same server.
                if error.status == nil || error.status == 429 { break }
            } catch StoreError.conflict, StoreError.notFound, StoreError.alreadyExists {
                continue  // The change of the record wakes the pool.
            }
        }
        connection.irreplaceable.withLock { [irreplaceable] in $0 = irreplaceable }
        let former = connection.refusals.withLock { known in
            defer { known = byHost }
            return known
        }
        for (host, refusal) in byHost where former[host] != refusal {
            wakeups.wake(RecordID(EtcdHost.kind, namespace: "", name: host))
        }
        return refusals
    }

    private static func host(of effect: PoolEffect) -> String? {
        guard case .create(_, _, .identity(let host)) = effect else { return nil }
        return host.metadata.name
    }

    private func perform(_ effect: PoolEffect, _ connection: PoolConnection) async throws {
        let path = connection.path(of: effect.key.kind, effect.key.name)
        switch effect {
        case .createHost(let host): try await store.create(host)
        case .updateHost(let host): try await store.update(host)
        case .deleteHost(let host): try await store.delete(host)
        case .create(let kind, let document, let content):
            guard let document = try await adding(content, to: document) else { return }
            let host = [.pod, .claim].contains(kind) ? effect.key.name : Self.host(of: effect)
            try await create(document, as: effect.key, for: host, query: Self.strict, connection)
        case .recreate(let document): try await create(document, as: effect.key, for: effect.key.name, connection)
        case .check(let dryRun): try await check(dryRun, connection)
        case .startTrial(let pod, let document, let successor, let proof):
            try await check(successor, connection)
            guard try await !startTrial(document, connection) else { return }
            try await perform(.patch(pod, proof), connection)
        case .patch(let object, let patch, let content):
            guard var patch = try await adding(content, to: patch) else { return }
            for key in object.keys where content != nil && patch[path: "data", key] == nil {
                patch["data"]?[key] = .some(.null)
            }
            patch["metadata"] = Self.naming(object, in: patch["metadata"])
            try await change("PATCH", path, patch, as: .mergePatch, connection)
        case .extend(let pod, let containers):
            let patch: Value = [
                "metadata": Self.naming(pod, in: nil), "spec": ["ephemeralContainers": .array(containers)],
            ]
            try await change("PATCH", "\(path)/ephemeralcontainers", patch, as: .strategicPatch, connection)
        case .evict(let pod, let successor):
            try await check(successor, connection)
            let eviction: Value = [
                "apiVersion": "policy/v1", "kind": "Eviction", "metadata": ["name": .string(pod.key.name)],
                "deleteOptions": Self.options(toDelete: pod),
            ]
            try await change("POST", "\(path)/eviction", eviction, as: .document, connection)
        case .delete(let object):
            try await change("DELETE", path, Self.options(toDelete: object), as: .document, connection)
        }
    }

    private func create(
        _ document: Value, as key: PoolObject.Key, for host: String?, query: String = "", _ connection: PoolConnection
    ) async throws(KubernetesError) {
        do throws(KubernetesError) {
            try await connection.api.send("POST", connection.path(of: key.kind) + query, document)
        } catch {
            guard error.status == 409 else { throw error }
            // The watch has not shown an earlier attempt yet, the object has lost its label, or it has another owner.
            let path = connection.path(of: key.kind, key.name)
            guard let found = try? await connection.api.send("GET", path) else { return }
            let (own, other) = (PoolObject(document, of: key.kind), PoolObject(found, of: key.kind))
            if own.poolUID == other.poolUID, let label = document[path: "metadata", "labels", PodNames.poolLabel],
                found[path: "metadata", "labels", PodNames.poolLabel] != label
            {
                let patch: Value = ["metadata": Self.naming(other, in: ["labels": [PodNames.poolLabel: label]])]
                return try await change("PATCH", path, patch, as: .mergePatch, connection)
            }
            guard (own.poolUID, own.owner) != (other.poolUID, other.owner) else { return }
            if let host { connection.foreignObjects.withLock { $0[key] = host } }
            throw error
        }
    }

    /// Creates a trial Pod, and returns whether Kubernetes has admitted it.
    private func startTrial(_ document: Value, _ connection: PoolConnection) async throws(KubernetesError) -> Bool {
        do throws(KubernetesError) {
            try await create(document, as: PoolObject(document, of: .pod).key, for: nil, connection)
            return true
        } catch {
            guard let status = error.status, [400, 403, 422].contains(status) else { throw error }
            return false
        }
    }

    /// Creates a Pod as a dry run.
    ///
    /// - Throws: `Objection` if Kubernetes would refuse it; `KubernetesError` if it gives no verdict.
    private func check(_ dryRun: PodDryRun, _ connection: PoolConnection) async throws {
        do throws(KubernetesError) {
            try await connection.api.send(
                "POST", "\(connection.path(of: .pod))\(Self.strict)&dryRun=All", dryRun.document)
        } catch {
            guard let status = error.status, status != 429 else { throw error }
            guard let text = dryRun.objection(status: status, message: error.description.withoutFullStop) else {
                return
            }
            throw Objection(text: text)
        }
    }

    private func change(
        _ method: String, _ path: String, _ body: Value, as content: KubernetesAPI.Content, _ connection: PoolConnection
    ) async throws(KubernetesError) {
        do throws(KubernetesError) {
            try await connection.api.send(method, path, body, as: content)
        } catch {
            guard error.status == 404 || error.status == 409 || error.isBudget else { throw error }
        }
    }

    /// The document of a Secret with its data; nil if the original has just been deleted.
    private func adding(_ content: PoolEffect.Content?, to document: Value) async throws -> Value? {
        switch content {
        case nil: return document
        case .identity(let host):
            let file = try await credentials(host).identity(named: host.metadata.name, at: host.spec.url)
            let data: Value = ["identity.json": .string(Base64.encode(file.jsonBytes))]
            return SecretNote.added(to: document.merging(patch: ["data": data]))
        case .copy(let namespace, let name):
            let original = try await store.find(Secret.self, named: name, in: namespace)
            return original.map { SecretNote.added(to: document.merging(patch: ["data": $0.data.encoded])) }
        }
    }

    /// Metadata with which a patch changes no other object of the same name.
    private static func naming(_ object: PoolObject, in metadata: Value?) -> Value {
        var metadata = metadata ?? [:]
        metadata["uid"] = .string(object.uid)
        return metadata
    }

    private static func options(toDelete object: PoolObject) -> Value {
        var preconditions: Value = ["uid": .string(object.uid)]
        preconditions["resourceVersion"] = object.version.map(Value.string)
        return ["preconditions": preconditions]
    }
}
