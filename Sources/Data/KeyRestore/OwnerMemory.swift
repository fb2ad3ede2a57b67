import Etcd
import Kubernetes

/// Protects restored objects from the memory of Kubernetes' garbage collector.
///
/// The collector remembers the uids of deleted owners, and never asks for them again. Whenever it examines an object
/// with such an owner, it deletes the object, although the owner is back. It examines an object if it sees a dependent
/// first, which no order of writes prevents, or if a reference has another version than the one that it watches. So
/// objects are written without these references, and get them when the collector has seen all objects.
///
/// With a CustomResourceDefinition, the references can follow 35 seconds later.
struct OwnerMemory {
    /// The time in which the collector sees an object.
    private static let settling: Duration = .seconds(2)
    /// The time in which the collector begins to watch a new kind; it looks for kinds every 30 seconds.
    private static let discovery: Duration = .seconds(35)

    private let living: [[UInt8]: ObjectTraits]
    private let after: [[UInt8]: ObjectTraits]
    private let present: PresentKeys
    private let byUID: [String: ObjectTraits]
    private let uids: Set<String>
    private let owning: Set<String>

    /// Takes the present objects, and the objects after the restore.
    init(living: [[UInt8]: ObjectTraits], after: [[UInt8]: ObjectTraits], present: PresentKeys) {
        (self.living, self.after, self.present) = (living, after, present)
        byUID = Dictionary(after.values.map { ($0.uid, $0) }) { first, _ in first }
        (uids, owning) = (Set(byUID.keys), Set(after.values.flatMap { $0.owners.map(\.uid) }))
    }

    /// Whether a key is as a restore left it that was interrupted before the object got its owners.
    static func awaitsOwners(_ now: KeyValue, _ past: KeyValue) -> Bool {
        now.version == 1 && now.createRevision > past.modRevision && !StoredOwners.uids(in: past.value).isEmpty
            && now.value == StoredOwners.removingOwners(from: past.value)
    }

    /// Holds back the references of a write where that is needed, and notes what threatens the object.
    func protect(_ write: inout KeyWritePlan.Write, of object: ObjectTraits, _ past: KeyValue) {
        let owners = object.owners.compactMap { reference in byUID[reference.uid].map { (reference, $0) } }
            .filter { _, owner in
                // An owner that is younger than a reference to it was restored earlier.
                isReturning(owner) || present.keys[owner.key.bytes]?.createRevision ?? 0 > past.modRevision
            }
        if !object.isDerived, !object.key.isBuiltIn("leases"), !object.key.isBuiltIn("endpoints") {
            let isOrphan = object.isOrphan(among: uids, after)
            write.threat = isOrphan ? .missingOwner : owners.isEmpty ? .unknown : .rememberedOwner
        }
        var versions: [String: String] = [:]
        for (reference, owner) in owners {
            let watched = owner.key.definitionKey.flatMap { after[$0.bytes]?.definition?.preferredVersion }
            if let watched, watched != reference.version { versions[owner.uid] = "\(owner.key.group)/\(watched)" }
        }
        let value =
            versions.isEmpty ? past.value : StoredOwners.setting(versions: versions, in: past.value) ?? past.value
        write.value = value
        // Kubernetes replaces an EndpointSlice without an owner.
        guard !owners.isEmpty, isReturning(object), !object.key.isBuiltIn("endpointslices"),
            let alone = StoredOwners.removingOwners(from: value)
        else { return }
        let isNewKind = object.key.definitionKey.map { present.keys[$0.bytes] == nil } ?? false
        (write.value, write.owned) = (alone, value)
        write.delay = isNewKind && owning.contains(object.uid) ? Self.discovery : Self.settling
    }

    private func isReturning(_ object: ObjectTraits) -> Bool { living[object.key.bytes]?.uid != object.uid }
}
