import Crypto
import Etcd
import Kubernetes
import Model

/// Decides how the writes of a restore are set back.
package struct UndoPlanner: Sendable {
    private let record: UndoRecord
    private let overwrites: Bool
    /// The prefix of Kubernetes' objects; nil for the usual ones.
    package let registry: String?
    /// The Namespaces and definitions that the restore has created.
    private let parents: Set<KubernetesKey>

    /// Creates a planner; with `overwrites`, it also sets back keys that have changed since the restore.
    package init(_ record: UndoRecord, overwrites: Bool) {
        let registry = record.registry.isEmpty ? nil : record.registry
        (self.record, self.overwrites, self.registry) = (record, overwrites, registry)
        let created = record.items.filter { $0.former == nil }.compactMap { KubernetesKey($0.key, registry: registry) }
        parents = Set(created.filter(\.isParent))
    }

    /// The keys whose present values the plan needs.
    package var neededKeys: [[UInt8]] { record.items.map(\.key) }

    /// The leases of which the plan must know whether they exist.
    package var neededLeases: Set<Int64> { Set(record.items.map(\.formerLease)).subtracting([0]) }

    /// The prefixes below which the plan needs the keys that pass ``isInhabitant(_:)``.
    package var inhabitedPrefixes: Set<String> { Set(parents.map(\.registry)) }

    /// Whether a key belongs to a Namespace or definition that the restore has created; Events expire by themselves.
    package func isInhabitant(_ key: [UInt8]) -> Bool { !homes(of: key).isEmpty }

    /// Makes the plan from the answers; it writes in the reverse order of the restore.
    package func plan(_ present: PresentKeys) -> KeyWritePlan {
        let objections = record.items.map { objection(to: $0, present) }
        let deleted = Set(zip(record.items, objections).filter { $0.former == nil && $1 == nil }.map(\.0.key))
        let inhabited = Set(present.inhabitants.filter { !deleted.contains($0) }.flatMap(homes))
        var plan = KeyWritePlan()
        for (item, objection) in zip(record.items, objections).reversed() {
            let (object, now) = (KubernetesKey(item.key, registry: registry), present.keys[item.key])
            if let (reason, detail) = objection {
                plan.left.append(KeyRestoreEntry(item.key, object, .leave, reason, detail))
            } else if let object, inhabited.contains(object) {
                plan.left.append(KeyRestoreEntry(item.key, object, .leave, .inUse, "other objects belong to it"))
            } else {
                let action: KeyRestoreEntry.Action = item.former == nil ? .delete : now == nil ? .create : .change
                let detail = isUntouched(item, now) ? "" : "it has changed since the restore"
                plan.writes.append(
                    KeyWritePlan.Write(
                        entry: KeyRestoreEntry(item.key, object, action, nil, detail), value: item.former,
                        lease: item.formerLease, present: now))
            }
        }
        plan.note(
            .changedSince, "Keys that have changed since the restore",
            "they are left. To set them back too, add --overwrite.")
        plan.note(.leaseEnded, "Keys whose former lease has ended", "they are left, because they would have expired.")
        plan.note(.inUse, "Namespaces and definitions in use", "they are left. Delete them with kubectl.")
        plan.note(
            plan.writes.count { $0.value == nil && !$0.entry.resource.isEmpty }, "Kubernetes objects",
            "they are deleted in etcd, so their finalizers do not run.")
        noteRemains(in: &plan, present)
        return plan
    }

    /// Says which namespaces keep only a part of their objects, and which objects lose their owner.
    private func noteRemains(in plan: inout KeyWritePlan, _ present: PresentKeys) {
        let deleted = plan.writes.filter { $0.value == nil }
        let gone = Set(deleted.map(\.entry.key.bytes))
        let left = plan.left.filter { $0.reason != .same }.compactMap { present.keys[$0.key.bytes] }
        let staying = Set(present.inhabitants + left.map(\.key)).subtracting(gone)
            .compactMap { KubernetesKey($0, registry: registry) }
        for (name, lost) in Dictionary(grouping: deleted, by: \.entry.namespace).sorted(by: { $0.key < $1.key }) {
            let kept = staying.filter { $0.namespace == name }
            guard !name.isEmpty, let example = kept.map({ EtcdKey($0.bytes).description }).min() else { continue }
            let isCreated = parents.contains { $0.isBuiltIn("namespaces") && $0.name == name }
            let shown = EtcdKey(Array(name.utf8))
            plan.notes.append(
                "Namespace \(shown) stays incomplete: the undo deletes \(lost.count) of its objects and leaves "
                    + "\(kept.count), such as \(example), which may need them. "
                    + (isCreated
                        ? "To remove all, run \"kubectl delete namespace \(shell: name)\" instead."
                        : "To set back all restored objects, add --overwrite."))
        }
        let uids = Set(
            deleted.compactMap(\.present).compactMap { ObjectTraits($0.key, $0.value, registry: registry)?.uid })
        plan.note(
            left.count { StoredOwners.uids(in: $0.value).contains(where: uids.contains) },
            "Left objects whose owner is deleted", "the garbage collector will delete them too.")
    }

    private func homes(of key: [UInt8]) -> [KubernetesKey] {
        guard let key = KubernetesKey(key, registry: registry), !key.isBuiltIn("events") else { return [] }
        return [key.namespaceKey, key.definitionKey].compactMap(\.self).filter(parents.contains)
    }

    private func objection(to item: UndoRecord.Item, _ present: PresentKeys) -> (KeyRestoreEntry.Reason, String)? {
        let now = present.keys[item.key]
        if now?.value == item.former { return (.same, "it is as before the restore") }
        guard overwrites || isUntouched(item, now) else { return (.changedSince, "it has changed since the restore") }
        guard item.formerLease == 0 || present.leases.contains(item.formerLease) else {
            return (.leaseEnded, "its former lease has ended")
        }
        return nil
    }

    /// Whether the last write of a key is that of the restore.
    private func isUntouched(_ item: UndoRecord.Item, _ now: KeyValue?) -> Bool {
        guard let now else { return item.digest.isEmpty }
        guard item.revision == 0 || item.revision == now.modRevision else { return false }
        return now.version == item.formerVersion + 1 && SHA256.hash(now.value) == item.digest
    }
}
