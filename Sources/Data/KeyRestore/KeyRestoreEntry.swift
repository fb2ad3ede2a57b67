import Kubernetes
package import Model

package struct KeyRestoreEntry: Structure {
    package enum Action: String, Choice, Hashable {
        /// The key is missing and is written.
        case create = "Create"
        /// The key gets another value.
        case change = "Change"
        /// An undo deletes the key.
        case delete = "Delete"
        /// The key stays as it is.
        case leave = "Leave"
    }

    package enum Reason: String, Choice, Hashable {
        /// The key has this value already.
        case same = "Same"
        /// The key has another value, and overwriting was not requested.
        case differs = "Differs"
        /// The key had or has a lease.
        case leased = "Leased"
        case leaseEnded = "LeaseEnded"
        case event = "Event"
        /// The key is the bookkeeping of an API server.
        case bookkeeping = "Bookkeeping"
        /// The object was being deleted at the point in time.
        case beingDeleted = "BeingDeleted"
        /// The Namespace or the definition of the object was being deleted at the point in time.
        case parentDeleted = "ParentDeleted"
        /// The object, its Namespace or its definition is being deleted now.
        case terminating = "Terminating"
        /// Another Service has the address or a node port of this one.
        case addressTaken = "AddressTaken"
        /// No present object of the resource is encrypted like this one.
        case oldEncryption = "OldEncryption"
        /// The key has changed since the restore that is undone.
        case changedSince = "ChangedSince"
        /// The Namespace or definition has objects that the undo does not delete.
        case inUse = "InUse"
        /// The owner of the object is printed, and creates the object again.
        case owned = "Owned"
        /// The object is a Secret, and was not to be revealed.
        case secret = "Secret"
        /// The value cannot be decoded completely.
        case undecodable = "Undecodable"
        /// Kubernetes would erase the disk of this PersistentVolume, which lacks its claim.
        case claimMissing = "ClaimMissing"
        /// A newer claim with a volume has the name of this one.
        case claimReplaced = "ClaimReplaced"
        /// The present CustomResourceDefinition cannot serve the object.
        case notServed = "NotServed"
        /// The CustomResourceDefinition lacks a version that present objects can have.
        case versionInUse = "VersionInUse"
        /// The owner of the object is left.
        case ownerLeft = "OwnerLeft"

        /// Whether the user does not get what was asked for, and has to act.
        package var isProblem: Bool {
            switch self {
            case .same, .differs, .leased, .leaseEnded, .event, .bookkeeping, .beingDeleted, .owned: false
            case .parentDeleted, .terminating, .addressTaken, .oldEncryption, .changedSince, .inUse, .secret,
                .undecodable, .claimMissing, .claimReplaced, .notServed, .versionInUse, .ownerLeft:
                true
            }
        }
    }

    /// What became of a planned write.
    package enum Outcome: String, Choice, Hashable {
        case written = "Written"
        /// The key or its surroundings changed after the plan, so it was not written.
        case conflict = "Conflict"
        /// An error prevented the write.
        case notWritten = "NotWritten"
        /// The write was sent, but no answer arrived.
        case unknown = "Unknown"
    }

    package var key: EtcdKey = EtcdKey()
    package var action: Action = .leave
    package var reason: Reason?
    package var detail: String = ""
    package var resource: String = ""
    package var namespace: String = ""
    package var name: String = ""
    /// What became of the write; nil in a plan.
    package var outcome: Outcome?

    package init() {}

    init(_ key: [UInt8], _ object: KubernetesKey?, _ action: Action, _ reason: Reason? = nil, _ detail: String = "") {
        (self.key, self.action, self.reason) = (EtcdKey(key), action, reason)
        // Details quote values from etcd.
        self.detail = EtcdKey(Array(detail.utf8)).description
        guard let object else { return }
        (resource, namespace, name) = (object.qualifiedResource, object.namespace, object.name)
    }

    package static let fields: [Field<KeyRestoreEntry>] = [
        Field("key", \.key, "The key in base64url.", required: true),
        Field("action", \.action, "What happens to the key.", required: true),
        Field("reason", \.reason, "Why the key is left."),
        Field("detail", \.detail, "The reason in words, or a warning about a key that is written."),
        Field("resource", \.resource, "The resource of a Kubernetes object."),
        Field("namespace", \.namespace, "The namespace of a Kubernetes object."),
        Field("name", \.name, "The name of a Kubernetes object."),
        Field("outcome", \.outcome, "What became of the write."),
    ]
}
