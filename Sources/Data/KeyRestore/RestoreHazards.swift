import Kubernetes

/// Judges each object against the cluster as the restore leaves it, and finds those that would destroy other data.
struct RestoreHazards {
    typealias Hazard = (reason: KeyRestoreEntry.Reason, detail: String)

    /// The present objects, and those that were admitted.
    private(set) var after: [[UInt8]: ObjectTraits]
    private let living: [[UInt8]: ObjectTraits]
    /// The uids of the objects that stay: the present ones, and admitted ones with an owner that stays, or with none.
    private var lasting: Set<String>
    private var left: Set<String> = []

    init(living: [[UInt8]: ObjectTraits]) {
        (self.living, after, lasting) = (living, living, Set(living.values.map(\.uid)))
    }

    /// Returns the hazard of the next object in the order of writing; without one, the object counts as written.
    mutating func admit(_ object: ObjectTraits) -> Hazard? {
        let isOrphan = object.isOrphan(among: lasting, after)
        var hazard = hazard(of: object)
        if hazard == nil, isOrphan, let owner = object.owners.first(where: { left.contains($0.uid) }) {
            hazard = (.ownerLeft, "its owner \(owner.title) is left")
        }
        guard hazard == nil else {
            left.insert(object.uid)
            return hazard
        }
        after[object.key.bytes] = object
        if !isOrphan { lasting.insert(object.uid) }
        return nil
    }

    private func hazard(of object: ObjectTraits) -> Hazard? {
        let now = living[object.key.bytes]
        if let claim = object.claim, claim.isErasing {
            let found = after[claim.key.bytes]
            guard found?.uid != claim.uid || found?.deletion != nil || !lasting.contains(claim.uid) else { return nil }
            let state = found == nil ? "is missing" : found?.uid == claim.uid ? "will be deleted" : "is another one now"
            return (.claimMissing, "its claim \(claim.key.namespace)/\(claim.key.name) \(state)")
        }
        if let now, let volume = now.volume, now.uid != object.uid {
            return (.claimReplaced, "a newer claim with this name has the PersistentVolume \(volume.name)")
        }
        if let old = object.definition, let stored = now?.definition?.storedVersions,
            let lost = stored.first(where: { !old.versions.contains($0) })
        {
            return (.versionInUse, "present objects can have the version \(lost), which it lacks")
        }
        guard object.encryption == nil,
            let definition = object.key.definitionKey.flatMap({ after[$0.bytes]?.definition })
        else { return nil }
        if !definition.versions.contains(object.version) {
            let present = definition.versions.joined(separator: ", ")
            return (.notServed, "it has the version \(object.version), and its definition has only \(present)")
        }
        guard definition.isNamespaced == object.key.namespace.isEmpty else { return nil }
        return (.notServed, "its definition has another scope now")
    }
}
