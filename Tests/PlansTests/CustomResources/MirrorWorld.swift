import Model

@testable import Plans

/// The facts about one custom resource in the namespace `shop`, whose effects succeed at once.
struct MirrorWorld {
    static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    var facts: MirrorFacts
    private(set) var document: Value
    /// What fails in each pass.
    var failures: [MirrorEffect.Subject: String] = [:]
    private(set) var finding: Finding?
    private(set) var warnings: [MirrorWarning] = []

    init(_ kind: Kind = EtcdCluster.kind, spec: Value = ["version": "3.5.30"]) {
        facts = MirrorFacts(CustomKind.of(kind) ?? CustomKind.all[0], named: "orders", in: "shop")
        (facts.pool, facts.pools, facts.definitionTime) = ("main", [PoolWorld().pool], Self.now + .seconds(-60))
        document = ["metadata": ["uid": "resource", "generation": 1], "spec": spec]
        edit([:])
    }

    /// A cluster that serves, and whose client Secret is published.
    static func running(spec: Value = ["version": "3.5.30"]) -> MirrorWorld {
        var world = MirrorWorld(spec: spec)
        world.pass()
        world.report(["incarnation": "shop-orders-1", "observedGeneration": 1], ready: 1)
        world.issue("orders-client", ["endpoints": "https://member:2379", "tls.crt": "certificate"])
        world.pass()
        return world
    }

    var status: Value { document["status"] ?? [:] }
    var annotations: Value { facts.record?[path: "metadata", "annotations"] ?? [:] }

    func condition(_ type: ConditionType) -> Condition? { facts.resource?.conditions[type] }

    /// A value of a Secret in Kubernetes.
    func text(_ key: String, of secret: String) -> String? {
        facts.kubernetesSecrets[secret]?[path: "data", key]?.string.flatMap(Base64.decode).map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    static func data(_ texts: [String: String]) -> [String: String] {
        texts.mapValues { Base64.encode(Array($0.utf8)) }
    }

    /// Changes the resource by a merge patch.
    mutating func edit(_ patch: Value) {
        document = document.merging(patch: patch)
        if patch["spec"] != nil {
            document["metadata"]?["generation"] = .integer((facts.resource?.generation ?? 0) + 1)
        }
        facts.resource = CustomResource(document)
    }

    /// Creates the resource again as Velero does: with its annotations, and without its status.
    mutating func restore() {
        edit(["metadata": ["uid": "restored", "deletionTimestamp": nil], "status": nil])
    }

    /// Deletes the resource, and returns whether its record stays.
    mutating func delete() -> Bool {
        edit(["metadata": ["deletionTimestamp": Self.now.encoded]])
        pass()
        facts.resource = nil
        return facts.record != nil
    }

    /// Changes the status of the record; it is ready for a generation.
    mutating func report(_ status: Value, ready generation: Int64? = nil) {
        var (status, conditions) = (status, [Condition]())
        conditions.set(
            Condition(.ready, .true, reason: "Serves", message: "3 serve"), at: Self.now, generation: generation)
        if generation != nil { status["conditions"] = conditions.encoded }
        facts.record = facts.record?.merging(patch: ["status": status])
    }

    /// Stores a Secret of the cluster.
    mutating func issue(_ name: String, _ texts: [String: String]) {
        var (secret, owner) = (Secret(), EtcdCluster())
        owner.metadata.uid = "record"
        (secret.metadata.ownerReferences, secret.data) = ([OwnerReference(to: owner)], Self.data(texts))
        facts.secrets[name] = secret
    }

    /// Makes a pass, and returns what its effects have changed, except for the annotation that follows the status.
    @discardableResult
    mutating func pass() -> [MirrorEffect.Subject] {
        (facts.done, facts.failures) = ([], [:])
        var subjects: [MirrorEffect.Subject] = []
        finding =
            TimedPass<MirrorStage>(finding, facts) { effect, known in
                facts = known
                if effect.subject != .memory { subjects.append(effect.subject) }
                if let failure = failures[effect.subject] {
                    facts.failures[effect.subject] = failure
                } else {
                    perform(effect)
                }
                known = facts
            }.record
        return subjects
    }

    private mutating func perform(_ effect: MirrorEffect) {
        switch effect {
        case .setFinalizers(let names, let events):
            edit(["metadata": ["finalizers": names.encoded]])
            warnings += events
        case .remember(let annotations):
            edit(["metadata": ["annotations": annotations.encoded]])
        case .setStatus(let status, let events):
            document["status"] = status
            edit([:])
            warnings += events
        case .setOrigin(let origin):
            facts.record?["metadata"]?["annotations"]?[RecordOrigin.key] = .string(origin.encoded.json)
        case .createSecret(let name, let secret):
            facts.kubernetesSecrets[name] = secret.merging(patch: ["metadata": ["uid": "1"]])
        case .patchSecret(let name, let patch):
            facts.kubernetesSecrets[name] = facts.kubernetesSecrets[name]?.merging(patch: patch)
        case .deleteSecret(let name, _): facts.kubernetesSecrets[name] = .none
        case .write(let write):
            guard case .apply(let applied) = write.change else { return facts.record = .none }
            guard write.kind != Secret.kind else {
                return facts.secrets[write.name] = try? Secret(document: Value.null.merging(patch: applied))
            }
            let generation =
                (facts.record?[path: "metadata", "generation"]?.integer ?? 0)
                + (facts.record?["spec"] == applied["spec"] ? 0 : 1)
            var record = applied.merging(patch: ["metadata": ["uid": "record", "generation": .integer(generation)]])
            record["status"] = facts.record?["status"]
            facts.record = record
        }
    }
}
