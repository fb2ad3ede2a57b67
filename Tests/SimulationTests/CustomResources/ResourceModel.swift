import Model

@testable import Plans

/// The custom resource of one cluster in Kubernetes, and the loop around the real `MirrorStage`; it decides nothing.
final class ResourceModel: Activity {
    static let name = "orders"
    /// A size that admission refuses.
    static let refusedSize: Value = 9

    /// The resource as Kubernetes has it.
    private(set) var document: Value?
    private(set) var clientSecret: Value?
    /// How late the watch shows a change.
    var lag = Duration.zero
    /// Whether the API server answers with empty lists, and refuses all writes.
    var isEmpty = false
    /// When the definition was created; nil while it is being deleted.
    var definitionTime: Timestamp? = Timestamp(secondsSinceEpoch: 0)
    /// How many writes Kubernetes has got.
    private(set) var writes = 0
    /// The values of the annotation `retry` that records have got, in their order.
    private(set) var requests: [String] = []
    /// Gets each record that the mirror deletes.
    var didDelete: (EtcdCluster) -> Void = { _ in }
    private var seen: Value?
    private var queue: [(time: Timestamp, document: Value?)] = []
    private var due: Timestamp?
    private unowned let controller: ControllerModel

    init(_ controller: ControllerModel) {
        self.controller = controller
        controller.store.clusters.watch { [unowned self] _, _ in due = life.now }
        controller.store.secrets.watch { [unowned self] _, _ in due = life.now }
        controller.onKill { [unowned self] in (seen, queue, due) = (document, [], life.now) }
    }

    private var life: Life { controller.life }
    private var clusters: Table<EtcdCluster> { controller.store.clusters }
    var resource: CustomResource? { document.map(CustomResource.init) }

    // MARK: Kubernetes

    func create(_ spec: Value, annotations: Value = [:], status: Value? = .none) {
        guard document == nil else { return }
        let uid = Value.string("resource-\(life.serialNumber())")
        var new: Value = ["metadata": ["uid": uid, "generation": 1, "annotations": annotations], "spec": spec]
        new["status"] = status
        put(new)
    }

    func patch(_ patch: Value) {
        guard let old = document, var new = Optional(old.merging(patch: patch)), new != old else { return }
        if new["spec"] != old["spec"] {
            new["metadata"]?["generation"] = .integer(CustomResource(old).generation + 1)
        }
        put(new)
    }

    func delete() { patch(["metadata": ["deletionTimestamp": life.now.wholeSeconds.encoded]]) }

    private func put(_ given: Value) {
        var new = Optional(given)
        new?["metadata"]?["resourceVersion"] = .string("\(life.serialNumber())")
        if case let resource = CustomResource(given), resource.isDeleting, resource.finalizers.isEmpty {
            new = .none
            if clientSecret?[path: "metadata", "ownerReferences"] != nil { clientSecret = .none }
        }
        document = new
        queue.append((max(queue.last?.time ?? life.now, life.now + lag), new))
    }

    // MARK: Time

    var nextEvent: Timestamp? { earlier(queue.first?.time, due) }

    func wake() { due = life.now }

    var gap: String? {
        guard let resource else { return nil }
        if resource.isDeleting { return "the resource is not gone" }
        if resource.spec["size"] == Self.refusedSize {
            return resource.conditions[.ready]?.reason == "NotAccepted" ? nil : "the refusal is not shown"
        }
        guard looksReady else { return "the resource is not ready: \(resource.conditions[.ready]?.message ?? "")" }
        return clientSecret == nil ? "the client Secret is missing" : nil
    }

    /// Whether `kubectl wait` would return.
    var looksReady: Bool {
        let ready = resource?.conditions[.ready]
        return ready?.status == .true && ready?.observedGeneration == resource?.generation
    }

    func work() {
        while let change = queue.first, change.time <= life.now {
            (seen, due) = (queue.removeFirst().document, life.now)
        }
        guard let time = due, time <= life.now else { return }
        do {
            due = try pass().map { life.now + $0 }
        } catch is ControllerModel.Killed {
            controller.kill()
        } catch {
            due = life.now + .seconds(2)
        }
    }

    // MARK: A pass

    private func pass() throws -> Duration? {
        var finding: Finding?
        var now = life.now
        let outcome = try controller.run(MirrorStage.self, &finding, &now) { _, _ in
            read()
        } perform: { effect, _, facts in
            try perform(effect, &facts)
            try controller.mayBeKilled()
            try controller.answer()
            facts.record = clusters[Self.name]?.document
        }
        guard case .again(let pause, _) = outcome else { return nil }
        return pause
    }

    private func read() -> MirrorFacts {
        var facts = MirrorFacts(CustomKind.all[0], named: Self.name, in: "default")
        (facts.pool, facts.pools, facts.definitionTime) = (
            PoolModel.name, controller.store.pools.all, definitionTime
        )
        (facts.resource, facts.record) = (isEmpty ? nil : seen.map(CustomResource.init), clusters[Self.name]?.document)
        for name in facts.secretNames {
            facts.secrets[name] = controller.store.secrets[name]
            facts.secrets[name]?.applyDefaults()
            facts.kubernetesSecrets[name] = clientSecret
        }
        facts.interval = .seconds(100)
        return facts
    }

    private func perform(_ effect: MirrorEffect, _ facts: inout MirrorFacts) throws {
        switch effect {
        case .write(let write): return try admit(write, &facts)
        case .setOrigin(let origin):
            life.count("a record is detached", "the record is detached")
            return clusters.edit(Self.name) { $0.metadata.annotations[RecordOrigin.key] = origin.encoded.json }
        case .setFinalizers(let names, _):
            try requireCurrent(facts)
            patch(["metadata": ["finalizers": names.encoded]])
        case .remember(let annotations):
            try requireCurrent(facts)
            patch(["metadata": ["annotations": annotations.encoded]])
        case .setStatus(let status, _):
            try requireCurrent(facts)
            document?["status"] = status
            put(document ?? [:])
            requireTrueStatus()
        case .createSecret(_, let secret): clientSecret = secret.merging(patch: ["metadata": ["uid": "secret"]])
        case .patchSecret(_, let patch): clientSecret = clientSecret?.merging(patch: patch)
        case .deleteSecret: clientSecret = .none
        }
        writes += 1
        facts.kubernetesSecrets["\(Self.name)-client"] = clientSecret
        if [.finalizer, .memory, .status].contains(effect.subject) { facts.resource = resource }
    }

    private func requireCurrent(_ facts: MirrorFacts) throws {
        guard facts.resource?.version != resource?.version else { return }
        life.count("a write meets a newer resource")
        throw ModelError("the resource has changed")
    }

    private func requireTrueStatus() {
        guard looksReady else { return }
        let record = clusters[Self.name]
        let voters = record?.status.members.count(where: \.isVoter) ?? 0
        life.require(
            resource?.spec["size"] == .integer(Int64(voters)) && record?.status.conditions[.ready]?.status == .true,
            .freshEvidence, "the resource is ready with \(voters) members for \(resource?.spec.json ?? "")")
    }

    /// Admission and server-side apply, for the fields that the manifests of the scenario have.
    private func admit(_ write: MirroredWrite, _ facts: inout MirrorFacts) throws {
        let old = clusters[Self.name]
        guard case .apply(let manifest) = write.change else {
            guard let old, !old.isProtectedFromDeletion else {
                life.count("a protected cluster stays")
                return facts.failures[.deletion] = "it is protected"
            }
            didDelete(old)
            life.count("a record is deleted", "the record is deleted")
            return clusters.delete(Self.name)
        }
        guard var new = try? EtcdCluster(document: manifest) else {
            life.count("a spec is refused")
            return facts.failures[.spec] = "spec.size: is not supported"
        }
        if let request = new.metadata.annotations[EtcdCluster.retryKey],
            request != old?.metadata.annotations[EtcdCluster.retryKey]
        {
            requests.append(request)
        }
        life.count(old == nil ? "a record is created" : "a record is changed", "applied: \(manifest.json)")
        guard old != nil else { return _ = clusters.create(new) }
        new.spec.tls = new.spec.tls ?? old?.spec.tls
        clusters.edit(Self.name) { ($0.spec, $0.metadata.annotations) = (new.spec, new.metadata.annotations) }
    }
}
