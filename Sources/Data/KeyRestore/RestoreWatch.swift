package import Etcd
import Kubernetes
import Model

/// Decides what follows the writes of Kubernetes objects: which get their owners now, and which were deleted again.
package struct RestoreWatch: Sendable {
    /// Why Kubernetes may delete a restored object, the most certain cause first.
    enum Threat: Sendable, CaseIterable {
        case missingOwner
        case rememberedOwner
        case unknown

        /// The cause and the cure.
        var advice: String {
            switch self {
            case .missingOwner:
                "the garbage collector of kube-controller-manager deletes objects whose owner is missing; restore the "
                    + "owner with --cascade, or apply the output of -o yaml"
            case .rememberedOwner:
                "the garbage collector remembers that their owners were deleted; restart kube-controller-manager on "
                    + "all control plane nodes, and run this restore again"
            case .unknown:
                "an operator, a deployment tool or kube-controller-manager deletes them; find it in the audit log of "
                    + "Kubernetes, stop it, and run this restore again"
            }
        }
    }

    private let written: [(write: KeyWritePlan.Write, revision: Int64)]
    private let registry: String?

    /// Creates the watch over the writes that happened, each with its revision.
    package init(of written: [(write: KeyWritePlan.Write, revision: Int64)], registry: String?) {
        (self.written, self.registry) = (written, registry)
    }

    /// The keys whose present values ``failure(_:)`` needs.
    package var keys: [[UInt8]] { written.filter { $0.write.threat != nil }.map(\.write.entry.key.bytes) }

    /// The keys that were written without their owners.
    package var detachedKeys: [[UInt8]] { written.filter { $0.write.owned != nil }.map(\.write.entry.key.bytes) }

    /// How long these keys stay without their owners.
    package var delay: Duration { written.map(\.write.delay).max() ?? .zero }

    /// The writes that give objects their owners, unless a controller has adopted them.
    package func attachments(_ present: [KeyValue]) -> [KeyWritePlan.Write] {
        let present = Dictionary(present.map { ($0.key, $0) }) { first, _ in first }
        return written.compactMap { write, revision -> KeyWritePlan.Write? in
            guard let owned = write.owned, let now = present[write.entry.key.bytes], now.createRevision <= revision,
                StoredOwners.uids(in: now.value).isEmpty,
                let value = now.value == write.value ? owned : StoredOwners.adding(ownersOf: owned, to: now.value)
            else { return nil }
            return KeyWritePlan.Write(entry: write.entry, value: value, lease: now.lease, present: now)
        }
    }

    /// Names the objects that are gone or are being deleted, with the cause and the cure; nil if all stay.
    package func failure(_ present: [KeyValue]) -> String? {
        let present = Dictionary(present.map { ($0.key, $0) }) { first, _ in first }
        let lost = written.filter { write, revision in
            guard write.threat != nil else { return false }
            guard let now = present[write.entry.key.bytes], now.createRevision <= revision else { return true }
            return ObjectTraits(now.key, now.value, registry: registry)?.deletion != nil
        }.map(\.write)
        guard let threat = Threat.allCases.first(where: { threat in lost.contains { $0.threat == threat } })
        else { return nil }
        let names = lost.prefix(3).map(\.entry.key.description).joined(separator: ", ")
        return
            "Kubernetes deleted \(lost.count) of the restored objects again (\(names)\(lost.count > 3 ? ", ..." : "")): "
            + threat.advice
    }
}
