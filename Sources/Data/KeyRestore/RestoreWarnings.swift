import Etcd
import Kubernetes

/// Says what a user should know about a plan: for each object, and in notes about all keys.
struct RestoreWarnings {
    /// The objects after the restore, as far as they were read.
    private let after: [[UInt8]: ObjectTraits]
    private let present: PresentKeys
    private let uids: Set<String>

    init(after: [[UInt8]: ObjectTraits], present: PresentKeys) {
        (self.after, self.present, uids) = (after, present, Set(after.values.map(\.uid)))
    }

    /// The warnings about an object that is written.
    func details(of object: ObjectTraits) -> [String] {
        var missing: [String] = object.parents.filter(isMissing).map(\.title)
        if isOrphan(object) { missing += object.owners.map { "its owner \($0.title)" } }
        if let volume = object.volume, isMissing(volume) { missing.append("its PersistentVolume \(volume.name)") }
        if let claim = object.claim?.key, isMissing(claim) {
            missing.append("its claim \(claim.namespace)/\(claim.name)")
        }
        return missing.map { "\($0) is missing" }
    }

    /// Adds the notes about the keys that are left, and about the objects and the keys with leases that are written.
    func note(_ written: [ObjectTraits], leased: Int, _ choice: LeaseChoice, in plan: inout KeyWritePlan) {
        noteLeft(in: &plan)
        plan.note(
            leased, "Keys that had a lease",
            choice == .keep
                ? "they get their lease again, and expire with it." : "they are written without it, and never expire.")
        let encryptions = written.compactMap(\.encryption)
        plan.note(
            encryptions.count, "Encrypted objects",
            "they are written as they were, and the API server needs their encryption key ("
                + Set(encryptions).sorted().joined(separator: "; ") + "). Their owners and deletions are not checked.")
        plan.note(
            written.count { $0.parents.contains(where: isMissing) }, "Objects without their Namespace or definition",
            "create it, or select the objects with --kubernetes-namespace or --kind, which restore it too.")
        plan.note(
            written.count(where: isOrphan), "Objects without their owner",
            "the garbage collector will delete them. Restore the owner too, or apply the output of -o yaml.")
        plan.note(
            written.count { $0.volume.map(isMissing) ?? false }, "Claims without their PersistentVolume",
            "they will be Lost. If the disk still exists, restore the volume after the claim, with --kind pv --name NAME."
        )
        plan.note(
            plan.writes.count { $0.owned != nil }, "Objects whose owner was deleted",
            "they get their owner references some seconds later, so that the garbage collector keeps them.")
        plan.note(
            written.count { !$0.addresses.isEmpty }, "Services",
            "they keep their IP addresses and node ports. The API server reserves these again within 3 minutes.")
        plan.note(
            written.count { $0.key.isBuiltIn("pods") }, "Pods",
            "they return with their former node and status. Pods that ran then start again, also those of Jobs.")
    }

    private func noteLeft(in plan: inout KeyWritePlan) {
        plan.note(.differs, "Keys with another value", "they are left. To set them back, add --overwrite.")
        plan.note(
            .leased, "Keys with a lease",
            "they are left, because they may be locks or signs of life. --leases keep writes them with their former "
                + "lease, and --leases drop without one.")
        plan.note(.leaseEnded, "Keys whose lease has ended", "they are left. --leases drop writes them without one.")
        plan.note(.event, "Events", "they are left, because they describe the past.")
        plan.note(
            .beingDeleted, "Objects that were being deleted",
            "they are left, because Kubernetes would delete them again. Choose an earlier time, or use -o yaml.")
        plan.note(
            .parentDeleted, "Objects that were being deleted with their Namespace or definition",
            "they are left, because Kubernetes would delete them again. Choose a time before the deletion.")
        plan.note(.terminating, "Objects that are being deleted now", "they are left. Wait until the deletion ends.")
        plan.note(
            .addressTaken, "Services whose address is taken",
            "they are left. Apply the output of -o yaml, which gets a new IP address; remove a taken node port.")
        plan.note(
            .oldEncryption, "Objects with an encryption that is no longer in use",
            "they are left, because an API server that cannot read one object cannot list its resource. If its "
                + "EncryptionConfiguration still has their provider and key, add --allow-old-encryption.")
        plan.note(
            .claimMissing, "PersistentVolumes without their claim",
            "they are left, because Kubernetes would erase their disks. Restore the claim with its owner first, and "
                + "then the volume; or apply the output of -o yaml.")
        plan.note(
            .claimReplaced, "Claims whose name a newer claim has",
            "they are left, because Kubernetes would release the newer volume, and can erase its disk. If you do not "
                + "need that data, delete the newer claim with kubectl first.")
        plan.note(
            .notServed, "Objects that do not fit their CustomResourceDefinition",
            "they are left, because the API server could not list their kind any more. Print them with -o yaml, "
                + "convert them to a present version, and apply them.")
        plan.note(
            .versionInUse, "CustomResourceDefinitions without a version that is in use",
            "they are left, because the API server could not list their kind any more.")
        plan.note(
            .ownerLeft, "Objects whose owner is left",
            "they are left, because the garbage collector would delete them. Apply the output of -o yaml.")
    }

    private func isMissing(_ key: KubernetesKey) -> Bool { after[key.bytes] == nil && present.keys[key.bytes] == nil }

    private func isOrphan(_ object: ObjectTraits) -> Bool { object.isOrphan(among: uids, after) }
}
