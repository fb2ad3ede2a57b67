import Model

/// What a custom resource declares for its record, and whether the record may get it.
///
/// ``ResourceMemory`` outlives the records. It keeps a lost cluster from starting empty, a lost gateway from
/// returning to former data, and a backup or a migration from running twice.
struct RecordManifest {
    private let facts: MirrorFacts
    private let resource: CustomResource

    init(_ facts: MirrorFacts, _ resource: CustomResource) { (self.facts, self.resource) = (facts, resource) }

    /// The condition Accepted if the manifest must not be applied; nil if admission decides.
    var obstacle: Condition? {
        func refusal(_ reason: String, _ message: String) -> Condition {
            Condition(CustomKind.accepted, .false, reason: reason, message: message)
        }
        let own: String = "\(facts.kind.singular)/\(facts.name)"
        if let left = leftCluster { return refusal("ClusterLeft", left) }
        guard facts.record == nil else {
            if facts.isRecordDeleting { return refusal("RecordDeleting", "its record is still being deleted") }
            if isOtherWork {
                return refusal(
                    "RecordRemoved", "its record was removed, and a later resource has made another with this name")
            }
            guard facts.origin == nil else { return nil }
            let command: ShellCommand = facts.handOver(own)
            return refusal(
                "NameTaken",
                "metadata.name: Lodestone has a record with this name that no resource has made; use another name, or "
                    + "hand the record over with \(command)")
        }
        guard resource.hadRecord else { return nil }
        if facts.kind == EtcdBackup.kind || facts.kind == EtcdMigration.kind {
            let place: String = resource.status["location"]?.string.map { "; the backup was stored at \($0)" } ?? ""
            return refusal(
                "RecordRemoved",
                "its record was removed or lost\(place); to do the work again, create a new resource without the "
                    + "annotation \(ResourceMemory.key)")
        }
        let (route, wanted) = (resource.status["route"], resource.spec[path: "clusterRef", "name"])
        guard let wanted, route?["formerClusters"]?.array?.contains(wanted) == true,
            facts.wantedCluster?.returnsClientsFrom.map(Value.string) != route?["cluster"]
        else { return nil }
        return refusal(
            "ClusterLeft",
            "spec.clusterRef: the record is lost, and the gateway had left \(wanted.json) for "
                + "\(route?["cluster"]?.json ?? "another cluster"); name that one")
    }

    /// Whether a restored backup or migration meets the record of a later resource with its name.
    private var isOtherWork: Bool {
        facts.isOpenToCommands && !facts.isOwnRecord && resource.hadRecord && facts.origin?.uid.isEmpty == false
            && resource.status[path: "record", "uid"] != facts.record?[path: "metadata", "uid"]
    }

    /// Why a new record of a gateway, which knows no former clusters, must not serve the cluster of its manifest.
    private var leftCluster: String? {
        guard let wanted = resource.spec[path: "clusterRef", "name"]?.string, let move = facts.wantedCluster?.move,
            move.gateway == facts.name
        else { return nil }
        if let route = EtcdGateway(reading: facts.record)?.route,
            ([route.cluster] + route.formerClusters).contains(wanted)
        {
            return nil
        }
        return
            "spec.clusterRef: a gateway with this name had taken the clients of \"\(wanted)\" to \"\(move.cluster)\"; "
            + "name that one. \(ClientRoute.remedy(for: move, of: ObjectMeta(name: wanted, namespace: facts.namespace)))"
    }

    /// Whether the record lacks the manifest, or the request for the members that it has had.
    var isDue: Bool {
        guard facts.isApplied, facts.origin?.isDetached == false else { return true }
        let annotations: Value = facts.record?[path: "metadata", "annotations"] ?? [:]
        return !hasMembers && !takeOver.isEmpty && CustomResource.creationKeys.allSatisfy { annotations[$0] == nil }
    }

    private var hasMembers: Bool { facts.record?[path: "status", "incarnation"] != nil }

    /// The server-side apply, which keeps what the controller has added to the spec.
    var write: MirrorEffect {
        var origin: RecordOrigin = RecordOrigin()
        (origin.uid, origin.digest, origin.requests) = (resource.uid, resource.digest, resource.requests)
        if !hasMembers { origin.requests.merge(takeOver) { $1 } }
        var annotations: [String: String] = requests
        annotations[RecordOrigin.key] = origin.encoded.json
        var metadata: Value = [
            "name": .string(facts.name), "namespace": .string(facts.namespace), "annotations": annotations.encoded,
        ]
        if !resource.labels.isEmpty { metadata["labels"] = resource.labels.encoded }
        metadata["resourceVersion"] = facts.record?[path: "metadata", "resourceVersion"]
        let document: Value = [
            "apiVersion": .string(facts.kind.apiVersion), "kind": .string(facts.kind.name), "metadata": metadata,
            "spec": withoutUndoing(spec),
        ]
        return .write(MirroredWrite(.apply(document), of: facts.kind, named: facts.name, in: facts.namespace))
    }

    /// The requests that are new, and those that the record still has.
    private var requests: [String: String] {
        guard let record = facts.record else { return takeOver }
        let present: Value = record[path: "metadata", "annotations"] ?? [:]
        let pending: [String: String] = resource.requests.merging(takeOver) { $1 }.filter {
            present[$0.key]?.string == $0.value
        }
        // The record may be older than the status.
        let passed: [[String: String]] = [facts.origin?.requests ?? [:], resource.passedRequests]
        let new: [String: String] = resource.requests.filter { key, value in
            !CustomResource.creationKeys.contains(key) && !passed.contains { $0[key] == value }
        }
        guard !hasMembers else { return pending.merging(new) { $1 } }
        return pending.filter { !CustomResource.creationKeys.contains($0.key) }.merging(new) { $1 }
            .merging(takeOver) { $1 }
    }

    /// The annotation with which a cluster without members takes those that it has had; empty for a new one.
    private var takeOver: [String: String] {
        guard facts.kind == EtcdCluster.kind else { return [:] }
        let asked: [String: String] = resource.requests.filter { CustomResource.creationKeys.contains($0.key) }
        let isNews: Bool = asked.contains { resource.passedRequests[$0.key] != $0.value }
        guard let incarnation = resource.status["incarnation"]?.string, resource.spec["provider"] != "Imported",
            !isNews
        else { return asked }
        return [EtcdCluster.adoptionKey: incarnation]
    }

    /// Keeps what a command such as `migrate approve` has changed, if only labels or requests of the manifest are new.
    private func withoutUndoing(_ spec: Value) -> Value {
        func kept(_ declared: Value, _ present: Value?) -> Value {
            guard let members = declared.members else { return present ?? declared }
            var result: Value = declared
            for (key, member) in members { result[key] = kept(member, present?[key]) }
            return result
        }
        guard facts.isOpenToCommands, facts.isOwnRecord, facts.origin?.digest.hasPrefix(resource.specDigest) == true
        else { return spec }
        return kept(spec, facts.record?["spec"])
    }

    /// The spec with a pool, because nothing reaches a member inside the controller's Pod.
    ///
    /// A record that exists stays where it is.
    private var spec: Value {
        let spec: Value = resource.spec
        let field: String
        switch facts.kind {
        case EtcdCluster.kind where spec["provider"] != "Imported", EtcdGateway.kind: field = "placement"
        case EtcdMigration.kind where createsDestination: field = "destination"
        default: return spec
        }
        let pool: Value? = facts.record.map { $0[path: "spec", field, "pool"] } ?? facts.pool.map(Value.string)
        guard let pool, ["pool", "hostSelector"].allSatisfy({ spec[path: field, $0]?.isVacant ?? true }) else {
            return spec
        }
        return spec.merging(patch: [field: ["pool": pool]])
    }

    private var createsDestination: Bool {
        let method: MigrationMethod = MigrationMethod(reading: resource.spec["method"]) ?? .exact
        let destination: Value? = resource.spec["destination"]
        return (method.restoresDestination || method == .copy && destination != nil)
            && destination?["without"]?.array?.contains("placement") != true
    }
}
