import Model

/// The status of a custom resource: that of its record, in the generations of the resource.
///
/// Tools that wait compare `observedGeneration` with the resource's generation, and then read Ready. The record decides
/// both; this type translates the generations, and adds what only the resource can lack, such as an accepted spec.
struct ResourceStatus {
    /// What stays while the resource has no record; ``RecordManifest`` needs it then.
    private static let memory: [String] = ResourceMemory.fields + ["poolUID"]
    /// The reason of a refusal that needs no person; the objects of a chart arrive in any order.
    static let waiting: String = "Waiting"

    private let facts: MirrorFacts
    private let resource: CustomResource
    private let now: Timestamp

    init(_ facts: MirrorFacts, _ resource: CustomResource, now: Timestamp) {
        (self.facts, self.resource, self.now) = (facts, resource, now)
    }

    /// The write for a resource whose namespace is no longer mirrored.
    var unattended: MirrorEffect? {
        var status: Value = remembered
        let ready: Condition = CustomKind.unattended("NotMirrored", "no pool of Lodestone has this namespace any more")
        status["conditions"] = [timed(ready, generation: resource.generation)].encoded
        status["clientSecrets"] = resource.status["clientSecrets"]
        return Self.isSame(status, resource.status) ? nil : .setStatus(status, [])
    }

    /// The writes of the memory and then of the status; none if only figures in messages would change.
    func writes(refusal: Condition?, _ clients: ClientSecrets) -> [MirrorEffect?] {
        let accepted: Condition =
            refusal ?? facts.failures[.spec].map {
                Condition(CustomKind.accepted, .false, reason: facts.isWaiting ? Self.waiting : "Refused", message: $0)
            }
            ?? Condition(CustomKind.accepted, .true, reason: "Applied", message: "the record has this spec")
        let record: Value? = facts.isOwnRecord ? facts.record : nil
        func isCurrent(_ generation: Value?) -> Bool {
            accepted.status == .true && generation != nil && generation == record?[path: "metadata", "generation"]
        }
        let isDone: Bool = isCurrent(record?[path: "status", "observedGeneration"])
        let reached: Int64 = isDone ? resource.generation : resource.generation - 1
        let own: [Condition] = [Condition](reading: record?[path: "status", "conditions"]) ?? []
        var conditions: [Condition] = own.map { condition in
            var shown: Condition = condition
            shown.observedGeneration =
                isCurrent(condition.observedGeneration.map(Value.integer))
                ? resource.generation : resource.generation - 1
            return shown
        }
        if let ready = ready(
            accepted, own[.ready].flatMap { isCurrent($0.observedGeneration.map(Value.integer)) ? $0 : nil }, clients)
        {
            conditions = conditions.filter { $0.type != .ready } + [timed(ready, generation: resource.generation)]
        }
        conditions.append(timed(accepted, generation: resource.generation))
        if let moved = clients.route.condition { conditions.append(timed(moved, generation: resource.generation)) }
        var status: Value = remembered.merging(patch: record.map(shown) ?? [:])
        status["clients"] = clients.route.move?.encoded
        if let requests = facts.origin?.requests, let uid = record?[path: "metadata", "uid"] {
            status["record"] = requests.isEmpty ? ["uid": uid] : ["uid": uid, "requests": requests.encoded]
        }
        status["poolUID"] = facts.pools.first { $0.metadata.name == facts.pool }?.metadata.uid.encoded
        if !clients.published.isEmpty { status["clientSecrets"] = clients.published.encoded }
        status["observedGeneration"] = .integer(accepted.status == .true ? reached : resource.generation)
        status["conditions"] = conditions.sorted { $0.type.rawValue < $1.type.rawValue }.encoded
        let memory: String? = ResourceMemory.annotation(for: status, of: resource)
        let warnings: [MirrorWarning] =
            events(accepted) + [clients.route.announcement, unremembered].compactMap(\.self)
        return [
            memory.flatMap { $0 == resource.memory ? nil : .remember([ResourceMemory.key: $0]) },
            Self.isSame(status, resource.status) ? nil : .setStatus(status, warnings),
        ]
    }

    /// The condition Ready if it is not the record's; `current` is that one, if it is about the present spec.
    private func ready(_ accepted: Condition, _ current: Condition?, _ clients: ClientSecrets) -> Condition? {
        guard accepted.status == .true else {
            return Condition(.ready, .false, reason: "NotAccepted", message: accepted.message)
        }
        if let cause = facts.record?[path: "metadata", "annotations", ObjectMeta.heldKey]?.string {
            return Condition(.ready, .unknown, reason: "Held", message: "the restored record is held: \(cause)")
        }
        guard let current else {
            return Condition(.ready, .unknown, reason: "Pending", message: "Ready is not reported yet for this spec")
        }
        if current.reason == "AdoptionRefused", let lost = lostRecord(current.message) { return lost }
        guard current.status == .true else { return nil }
        if let loss = clients.route.loss {
            return Condition(.ready, .false, reason: ClientRoute.lostReason, message: loss)
        }
        return clients.problem.map { Condition(.ready, .false, reason: "ClientSecretMissing", message: $0) }
    }

    /// The condition of a cluster that waits for the members of its lost record; nil if a person has asked for them.
    ///
    /// The remedy of the record's own message, to remove the annotation, would start an empty cluster.
    private func lostRecord(_ cause: String) -> Condition? {
        guard let incarnation = resource.status["incarnation"]?.string,
            facts.record?[path: "metadata", "annotations", EtcdCluster.adoptionKey]?.string == incarnation,
            resource.requests[EtcdCluster.adoptionKey] == nil
        else { return nil }
        let pool: EtcdHostPool? = facts.pools.first { $0.metadata.name == facts.pool }
        let trouble: String? = pool?.status.conditions[.ready].flatMap { $0.status == .true ? nil : $0.message }
        return Condition(
            .ready, .false, reason: "RecordLost",
            message: "the record was lost, and the members of incarnation \(incarnation) are not found yet, so none is "
                + "started; if their data is lost too, delete this resource and apply its original manifest again. "
                + (trouble.map { "The pool reports: \($0)" } ?? "Details: \(cause.split(separator: ". ").first ?? "")"))
    }

    private func events(_ accepted: Condition) -> [MirrorWarning] {
        let warnings: [MirrorWarning] =
            facts.warnings.isEmpty
            ? []
            : [
                MirrorWarning(reason: "AcceptedWithWarnings", message: facts.warnings.joined(separator: "; "))
            ]
        let former: Condition? = resource.conditions[CustomKind.accepted]
        guard accepted.status == .false, accepted.reason != Self.waiting,
            former?.reason != accepted.reason || former?.observedGeneration != resource.generation
        else { return warnings }
        return warnings + [MirrorWarning(reason: accepted.reason, message: accepted.message)]
    }

    private var unremembered: MirrorWarning? {
        facts.failures[.memory].map {
            MirrorWarning(
                reason: "NotAnnotated",
                message: "the annotation \(ResourceMemory.key) is refused, so a restore of this resource without its "
                    + "status can repeat work or use former data: \($0)")
        }
    }

    private var remembered: Value {
        var status: Value = [:]
        for field in Self.memory { status[field] = resource.status[field] }
        return status
    }

    /// The fields of a record, as a merge patch of what is remembered.
    private func shown(_ record: Value) -> Value {
        var status: Value = Self.part(
            of: record["status"] ?? [:], facts.custom.statusFields.map { $0.split(separator: ".")[...] })
        if status["route"] != nil, status[path: "route", "formerClusters"] == nil {
            status["route"]?["formerClusters"] = .some(.null)
        }
        if !facts.cells.isVacant { status["columns"] = facts.cells }
        return status
    }

    private static func part(of value: Value, _ paths: [ArraySlice<Substring>]) -> Value {
        guard !paths.contains(where: \.isEmpty) else { return value }
        if let elements = value.array { return .array(elements.map { Self.part(of: $0, paths) }) }
        var part: Value = [:]
        for (key, member) in value.members ?? [:] {
            let inner: [ArraySlice<Substring>] = paths.filter { $0.first == key[...] }.map { $0.dropFirst() }
            if !inner.isEmpty { part[key] = Self.part(of: member, inner) }
        }
        return part
    }

    /// A condition of the mirror, with the time at which the resource got its status.
    private func timed(_ condition: Condition, generation: Int64) -> Condition {
        var conditions: [Condition] = resource.conditions
        conditions.set(condition, at: now, generation: generation)
        return conditions[condition.type] ?? condition
    }

    private static func isSame(_ new: Value, _ old: Value) -> Bool {
        var (left, right): (Value, Value) = (new, old)
        var conditions: [Condition] = [Condition](reading: new["conditions"]) ?? []
        let former: [Condition] = [Condition](reading: old["conditions"]) ?? []
        Routine.keep(wordingOf: former, in: &conditions)
        (left["conditions"], right["conditions"]) = (conditions.encoded, former.encoded)
        return left == right
    }
}
