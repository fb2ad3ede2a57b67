import ControllerRuntime
import Model
import Nodes
import Plans
import Pods
import Store
import Synchronization

/// Performs the effects of a pass over a pool.
///
/// The facts can be a moment old. A write that finds its work done, or its object replaced, is no failure.
struct PoolExecutor: Sendable {
    /// How long a pass writes; what is left belongs to the next one, which has newer facts.
    private static let limit: Duration = .seconds(15)

    let store: RecordStore
    let wakeups: Wakeups
    /// Creates a key and a certificate for a host.
    let credentials: @Sendable (EtcdHost) async throws -> HostCredentials

    /// Performs the effects in their order, and returns why some have failed.
    ///
    /// - Throws: `StoreError`, `CryptoError`.
    func perform(_ effects: [PoolEffect], through connection: PoolConnection) async throws -> [String] {
        let end = ContinuousClock.now + Self.limit
        var (refusals, byHost): ([String], [String: String]) = ([], [:])
        for effect in effects where ContinuousClock.now < end {
            do {
                try await perform(effect, connection)
            } catch let error as KubernetesError {
                refusals.append("\(effect.key): \(error)".withoutFullStop)
                if case .create = effect {
                    byHost[Self.host(of: effect) ?? effect.key.name] = error.description.withoutFullStop
                }
                // The others would wait for the same server.
                if error.status == nil || error.status == 429 { break }
            } catch StoreError.conflict, StoreError.notFound, StoreError.alreadyExists {
                continue  // The change of the record wakes the pool.
            }
        }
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
            do throws(KubernetesError) {
                try await create(document, as: kind, at: path, connection)
            } catch {
                let host = [.pod, .claim].contains(kind) ? effect.key.name : Self.host(of: effect)
                if let host, error.status == 409 { _ = connection.foreignNames.withLock { $0.insert(host) } }
                throw error
            }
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
        case .evict(let pod):
            let eviction: Value = [
                "apiVersion": "policy/v1", "kind": "Eviction", "metadata": ["name": .string(pod.key.name)],
                "deleteOptions": Self.options(toDelete: pod),
            ]
            try await change("POST", "\(path)/eviction", eviction, as: .document, connection)
        case .delete(let object):
            try await change("DELETE", path, Self.options(toDelete: object), as: .document, connection)
        }
    }

    private func create(_ document: Value, as kind: PoolObject.Kind, at path: String, _ connection: PoolConnection)
        async throws(KubernetesError)
    {
        do throws(KubernetesError) {
            try await connection.api.send("POST", connection.path(of: kind), document)
        } catch {
            guard error.status == 409 else { throw error }
            // The watch has not shown an earlier attempt yet, or the object has another owner.
            guard let found = try? await connection.api.send("GET", path) else { return }
            let (own, other) = (PoolObject(document, of: kind), PoolObject(found, of: kind))
            if (own.poolUID, own.owner) != (other.poolUID, other.owner) { throw error }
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
            return document.merging(patch: ["data": ["identity.json": .string(Base64.encode(file.jsonBytes))]])
        case .copy(let namespace, let name):
            let original = try await store.find(Secret.self, named: name, in: namespace)
            return original.map { document.merging(patch: ["data": $0.data.encoded]) }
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
