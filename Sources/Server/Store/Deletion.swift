/// The conditions of a deletion, and what happens to dependents.
public struct DeleteOptions: Sendable, Equatable {
    /// The uid the record must have; nil for any.
    public var uid: String?
    /// The resource version the record must have; nil for any.
    public var resourceVersion: String?
    /// Whether records owned by this one stay and lose their owner reference, instead of being deleted with it.
    public var orphansDependents = false
    /// Whether this is a dry run, which changes nothing.
    public var isDryRun = false

    /// Deletes the record and the records it owns, without conditions.
    public init() {}

    /// Deletes the record only if it has this uid.
    public init(uid: String) {
        self.uid = uid
    }
}

public enum Deletion: Sendable, Equatable {
    /// The record is deleted; this is its last state, with the revision of its deletion.
    case removed(Record)
    /// The record is marked for deletion; it is deleted when its last finalizer is removed.
    case pending(Record)
}
