package import Etcd
import Kubernetes
import Model

/// Decides which keys of the past are written into a cluster, and in which order.
///
/// The rules for Kubernetes apply only to values that are its objects.
package struct RestorePlanner: Sendable {
    private struct Item: Sendable {
        let stored: KeyValue
        let object: ObjectTraits?
        /// Whether the key was not selected, but a selected object needs it.
        let isAdded: Bool
    }

    private typealias Objection = (reason: KeyRestoreEntry.Reason, detail: String)

    private let request: KeyRestoreRequest
    private var items: [Item] = []

    package init(_ request: KeyRestoreRequest, selected: [KeyValue]) {
        self.request = request
        items = selected.map { Item(stored: $0, object: traits($0), isAdded: false) }
    }

    // MARK: Questions

    /// The Namespaces and definitions that selected objects need, and that a selection of objects includes if they are
    /// missing.
    package var parents: [[UInt8]] {
        guard request.kubernetes.isGiven || request.cascades else { return [] }
        let parents = Set(items.flatMap { $0.object?.parents ?? [] }).map(\.bytes)
        return Array(Set(parents).subtracting(items.map(\.stored.key)))
    }

    /// Adds the past values of ``parents``.
    package mutating func add(parents: [KeyValue]) {
        items += parents.map { Item(stored: $0, object: traits($0), isAdded: true) }
    }

    /// The keys whose present values the plan needs.
    package var neededKeys: [[UInt8]] {
        let objects = items.compactMap(\.object)
        let uids = Set(objects.map(\.uid))
        let related = objects.flatMap { object -> [KubernetesKey] in
            let owners = object.owners.filter { !uids.contains($0.uid) }.flatMap(\.keys)
            let storage: [KubernetesKey?] = [object.volume, object.claim?.key]
            return object.parents + owners + owners.compactMap(\.definitionKey) + storage.compactMap(\.self)
        }
        let others: Set<[UInt8]> = Set(Set(related).map(\.bytes))
        return items.map(\.stored.key).filter { others.isEmpty || !others.contains($0) } + others
    }

    /// The past values by their keys.
    package var pastValues: [[UInt8]: [UInt8]] {
        Dictionary(items.lazy.map { ($0.stored.key, $0.stored.value) }) { first, _ in first }
    }

    /// The prefixes below which the plan needs all present values: those of Services, for their addresses.
    package var neededPrefixes: Set<[UInt8]> {
        Set(items.compactMap(\.object).filter { !$0.addresses.isEmpty }.map(\.key.resourcePrefix))
    }

    /// The leases of which the plan must know whether they exist.
    package var neededLeases: Set<Int64> {
        request.leases == .keep ? Set(items.map(\.stored.lease)).subtracting([0]) : []
    }

    /// The encryptions to look for among the present objects, by the prefix of their resource.
    package var neededEncryptions: [[UInt8]: Set<String>] {
        var needed: [[UInt8]: Set<String>] = [:]
        for object in items.compactMap(\.object) where !request.allowsOldEncryption && !object.key.isBuiltIn("events") {
            needed[object.key.resourcePrefix, default: []].insert(object.encryption ?? "")
        }
        return needed
    }

    // MARK: The plan

    /// Makes the plan from the answers.
    package func plan(_ present: PresentKeys) -> KeyWritePlan {
        let items = items.filter { !$0.isAdded || present.keys[$0.stored.key] == nil }
        let living = present.keys.compactMapValues(traits)
        var holders: [String: [KubernetesKey]] = [:]
        for object in living.values {
            for address in object.addresses { holders[address, default: []].append(object.key) }
        }
        var own: [[UInt8]: Objection] = [:]
        for item in items {
            own[item.stored.key] =
                objection(to: item, present, living) ?? item.object.flatMap { objection(to: $0, present, holders) }
        }
        var plan = KeyWritePlan()
        var chosen: [Item] = []
        for item in items {
            let inherited = item.object?.parents.lazy.compactMap { parent in
                Self.objection(below: parent, own[parent.bytes], living[parent.bytes])
            }.first
            if let (reason, detail) = own[item.stored.key] ?? inherited {
                plan.left.append(KeyRestoreEntry(item.stored.key, item.object?.key, .leave, reason, detail))
            } else {
                chosen.append(item)
            }
        }
        var hazards = RestoreHazards(living: living)
        var harmful: [Int: RestoreHazards.Hazard] = [:]
        for position in RestoreOrder.positions(of: chosen.map(\.object), followsOwners: { _ in true }) {
            harmful[position] = chosen[position].object.flatMap { hazards.admit($0) }
        }
        let admitted = chosen.indices.filter { harmful[$0] == nil }.map { chosen[$0] }
        let warnings = RestoreWarnings(after: hazards.after, present: present)
        let memory = OwnerMemory(living: living, after: hazards.after, present: present)
        let claims = Set(admitted.compactMap(\.object).filter(\.isClaim).map(\.key))
        plan.writes = RestoreOrder.positions(of: admitted.map(\.object)) { !$0.isClaim }.map { position in
            let item = admitted[position]
            var write = write(item, present, living, warnings)
            write.stage = RestoreOrder.stage(of: item.object)
            guard let object = item.object else { return write }
            memory.protect(&write, of: object, item.stored)
            if let claim = object.claim, claim.isErasing, claims.contains(claim.key) { write.claim = claim.key.bytes }
            return write
        }
        let leased = admitted.count { $0.stored.lease != 0 }
        for (position, hazard) in harmful.sorted(by: { $0.key < $1.key }) {
            let item = chosen[position]
            plan.left.append(
                KeyRestoreEntry(item.stored.key, item.object?.key, .leave, hazard.reason, hazard.detail))
        }
        warnings.note(admitted.compactMap(\.object), leased: leased, request.leases, in: &plan)
        return plan
    }

    private func traits(_ stored: KeyValue) -> ObjectTraits? {
        ObjectTraits(stored.key, stored.value, registry: request.kubernetes.registry)
    }

    private func write(
        _ item: Item, _ present: PresentKeys, _ living: [[UInt8]: ObjectTraits], _ warnings: RestoreWarnings
    ) -> KeyWritePlan.Write {
        let key = item.stored.key
        var details = item.object.map(warnings.details) ?? []
        if item.isAdded { details.insert("selected objects need it", at: 0) }
        if let uid = living[key]?.uid, !uid.isEmpty, let old = item.object?.uid, !old.isEmpty, uid != old {
            details.append("it replaces a newer object with the same name")
        }
        let action: KeyRestoreEntry.Action = present.keys[key] == nil ? .create : .change
        return KeyWritePlan.Write(
            entry: KeyRestoreEntry(key, item.object?.key, action, nil, details.joined(separator: "; ")),
            value: item.stored.value, lease: request.leases == .keep ? item.stored.lease : 0,
            present: present.keys[key])
    }

    /// Why a key is left because of itself.
    private func objection(to item: Item, _ present: PresentKeys, _ living: [[UInt8]: ObjectTraits]) -> Objection? {
        let (stored, now) = (item.stored, present.keys[item.stored.key])
        if item.object?.key.isBuiltIn("events") ?? false { return (.event, "it is an Event") }
        if stored.key.elementsEqual("compact_rev_key".utf8) || item.object?.key.isBuiltIn("ranges") ?? false {
            return (.bookkeeping, "the API server maintains it")
        }
        if let object = item.object, let time = object.deletion {
            // The time of other objects can be the end of their grace period.
            guard object.key.isParent, now == nil else { return (.beingDeleted, "it was being deleted") }
            return (.parentDeleted, "it was being deleted; choose a time before \(time)")
        }
        if living[stored.key]?.deletion != nil { return (.terminating, "it is being deleted now") }
        if now?.value == stored.value { return (.same, "it has this value") }
        if let now, !request.overwrites, !OwnerMemory.awaitsOwners(now, stored) {
            return (.differs, "it exists with another value")
        }
        switch request.leases {
        case .skip where stored.lease != 0: return (.leased, "it had a lease")
        case .skip where now?.lease ?? 0 != 0: return (.leased, "it has a lease now")
        case .keep where stored.lease != 0 && !present.leases.contains(stored.lease):
            return (.leaseEnded, "its lease has ended")
        default: return nil
        }
    }

    /// Why an object is left because it would harm others.
    private func objection(
        to object: ObjectTraits, _ present: PresentKeys, _ holders: [String: [KubernetesKey]]
    ) -> Objection? {
        for address in object.addresses {
            guard let holder = holders[address]?.first(where: { $0 != object.key }) else { continue }
            return (.addressTaken, "Service \(holder.namespace)/\(holder.name) has its \(address) now")
        }
        let used = present.encryptions[object.key.resourcePrefix] ?? []
        guard !used.isEmpty, !used.contains(object.encryption ?? "") else { return nil }
        let others = "present \(object.key.resource)"
        return (
            .oldEncryption,
            object.encryption.map { "no \(others) use its \($0)" } ?? "it is plain, and all \(others) are encrypted"
        )
    }

    /// Why an object is left because of its Namespace or definition.
    private static func objection(below parent: KubernetesKey, _ own: Objection?, _ now: ObjectTraits?) -> Objection? {
        if now?.deletion != nil { return (.terminating, "\(parent.title) is being deleted now") }
        guard now == nil, own?.reason == .parentDeleted else { return nil }
        return (.parentDeleted, "\(parent.title) was being deleted")
    }
}

extension KubernetesKey {
    /// Whether Kubernetes deletes other objects together with this one: a Namespace or a definition.
    var isParent: Bool { isDefinition || isBuiltIn("namespaces") }

    /// A Namespace or a definition, as a sentence names it.
    var title: String { "\(isDefinition ? "CustomResourceDefinition" : "Namespace") \(name)" }
}
