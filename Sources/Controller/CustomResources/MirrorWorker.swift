import Crypto
package import Model
import Plans
import Pods
import Store

/// Makes a write for a custom resource through the checks of the API.
package typealias MirroredWriter = @Sendable (MirroredWrite) async -> AuthoredWrite.Answer

/// Reads the facts of one pass over a custom resource and its record, and performs the effects of `MirrorStage`.
///
/// It throws `Outdated`, `StoreError`, and `KubernetesError` for a write of the resource.
struct MirrorWorker: StageWorker {
    typealias Decider = MirrorStage

    /// Ends a pass whose facts another write has outdated.
    struct Outdated: Error {}

    let id: RecordID
    let store: RecordStore
    let writer: MirroredWriter
    /// Nil if no pool knows the resource.
    let watch: ResourceWatch?
    /// The facts from the choice of the watch: the pools and the resource.
    let located: MirrorFacts

    private var requests: ResourceRequests? { watch.map { ResourceRequests(api: $0.connection.api, id: id) } }

    // MARK: Facts

    func facts(of _: Finding?, in _: Timestamp) async throws -> MirrorFacts {
        var facts: MirrorFacts = located
        if facts.isWatched { try await read(&facts) }
        return facts
    }

    private func read(_ facts: inout MirrorFacts) async throws {
        try await readRecord(&facts)
        if facts.needsNeighbours {
            facts.clusters = try await store.list(EtcdCluster.self, in: id.namespace)
            facts.gateways = try await store.list(EtcdGateway.self, in: id.namespace)
        }
        guard let requests, let resource = facts.resource else { return }
        if resource.isDeleting, facts.isOwnRecord {
            facts.definitionTime = try await requests.definitionTime()
            if id.kind == EtcdBackup.kind { facts.isNamespaceDeleted = try await requests.isNamespaceDeleted() }
        }
        if id.kind == EtcdGateway.kind, let name = resource.spec[path: "clusterRef", "name"]?.string {
            let cluster: RecordID = RecordID(EtcdCluster.kind, namespace: id.namespace, name: name)
            guard case .found(let found)? = watch?.sighting(of: cluster) else { throw Outdated() }
            facts.wantedCluster = found
        }
        if id.kind == EtcdCluster.kind {
            facts.gateways = try await store.list(EtcdGateway.self, in: id.namespace)
            facts.declaredGateways = (watch?.resources(of: [EtcdGateway.kind], in: id.namespace) ?? [:]).filter {
                !$0.value.isDeleting && $0.value.spec[path: "clusterRef", "name"]?.string == id.name
            }.keys.map(\.name).sorted()
        }
        for name in facts.secretNames {
            facts.secrets[name] = try await store.find(Secret.self, named: name, in: id.namespace)
            do throws(KubernetesError) {
                facts.kubernetesSecrets[name] = try await requests.secret(name)
            } catch {
                try note(error, of: .secret(name), in: &facts)
            }
        }
        let general: String? = facts.secrets["\(id.name)-client"]?.text("tls.crt")
        facts.isCertificateOfRoot = general.flatMap { try? Certificate(pem: $0) }?.subject.contains("CN=root") ?? false
    }

    private func readRecord(_ facts: inout MirrorFacts) async throws(StoreError) {
        do throws(StoreError) {
            let record: Record = try await store.get(id)
            (facts.record, facts.cells) = (record.document, facts.custom.cells(of: record, at: .now))
        } catch {
            guard case .notFound = error else { throw error }
            (facts.record, facts.cells) = (nil, [:])
        }
    }

    /// A refusal lasts and is shown; everything else ends the pass, so that an outage changes no status.
    private func note(_ error: KubernetesError, of subject: MirrorEffect.Subject, in facts: inout MirrorFacts) throws {
        guard let status = error.status, [400, 403, 413, 422].contains(status) else { throw Self.end(after: error) }
        facts.failures[subject] = error.description.withoutFullStop
    }

    private static func end(after error: KubernetesError) -> any Error {
        error.status == 404 || error.status == 409 ? Outdated() : error
    }

    // MARK: Effects

    func perform(_ effect: MirrorEffect, for _: Finding?, noting facts: inout MirrorFacts) async throws {
        // The time limit may have caused the last answer, and a refusal detaches a record.
        try Task.checkCancellation()
        switch effect {
        case .write(let write): try await make(write, as: effect.subject, &facts)
        case .setOrigin(let origin):
            let patch: Value = ["metadata": ["annotations": [RecordOrigin.key: .string(origin.encoded.json)]]]
            do {
                _ = try await store.update((facts.record ?? [:]).merging(patch: patch), kind: id.kind)
            } catch {
                if case .conflict = error { throw Outdated() }
                throw error
            }
            try await readRecord(&facts)
        case .setFinalizers, .remember, .setStatus, .createSecret, .patchSecret, .deleteSecret:
            do throws(KubernetesError) {
                try await send(effect, &facts)
            } catch {
                guard effect.subject != .finalizer, effect.subject != .status else { throw Self.end(after: error) }
                try note(error, of: effect.subject, in: &facts)
            }
        }
    }

    private func send(_ effect: MirrorEffect, _ facts: inout MirrorFacts) async throws(KubernetesError) {
        guard let requests, let resource = facts.resource else { return }
        switch effect {
        case .setFinalizers(let names, let events):
            let changed: CustomResource = try await requests.setFinalizers(names, of: resource)
            for event in events { await requests.record(event, about: resource) }
            // The answer to the removal of the last finalizer is the resource as it was.
            facts.resource = resource.isDeleting ? nil : changed
        case .remember(let annotations): facts.resource = try await requests.annotate(resource, with: annotations)
        case .setStatus(let status, let events):
            facts.resource = try await requests.setStatus(status, of: resource)
            for event in events { await requests.record(event, about: resource) }
        case .createSecret(let name, let document):
            facts.kubernetesSecrets[name] = try await requests.createSecret(document)
        case .patchSecret(let name, let patch):
            facts.kubernetesSecrets[name] = try await requests.patchSecret(name, patch)
        case .deleteSecret(let name, let uid):
            try await requests.deleteSecret(name, uid: uid)
            facts.kubernetesSecrets[name] = nil
        case .write, .setOrigin: break
        }
    }

    private func make(_ write: MirroredWrite, as subject: MirrorEffect.Subject, _ facts: inout MirrorFacts) async throws
    {
        if try await store.find(Namespace.self, named: id.namespace) == nil {
            // Another pass may be creating it too.
            do { try await store.create(Namespace(name: id.namespace)) } catch StoreError.alreadyExists {}
        }
        switch await writer(write) {
        case .accepted(let warnings): facts.warnings += warnings
        case .refused(let cause), .forbidden(let cause), .unauthorized(let cause): facts.failures[subject] = cause
        case .outdated, .hidden: throw Outdated()
        case .unavailable(let cause):
            guard subject == .spec else { throw AccessProblem(reason: "Unavailable", description: cause) }
            (facts.failures[subject], facts.isWaiting) = (cause, true)
        }
        guard write.kind == Secret.kind else { return try await readRecord(&facts) }
        facts.secrets[write.name] = try await store.find(Secret.self, named: write.name, in: id.namespace)
    }
}
