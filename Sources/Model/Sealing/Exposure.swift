/// What one storage holds of a cluster with less protection than the record asks for.
package struct Exposure: Sendable, Equatable {
    /// The storage as messages name it.
    package let location: String
    /// The number of objects that can be read without a key.
    package var objects: Int = 0
    /// The number of such objects that were deleted, and that a bucket keeps as versions.
    package var versions: Int = 0
    /// The address of the newest of them all.
    package var newest: String = ""
    /// The end of that object's lock; nil without one.
    package var lockedUntil: Timestamp?
    /// Why the storage, or its versions, cannot be listed; nil if the numbers are complete.
    package var doubt: String?
    /// Whether at least the objects were listed.
    package var isListed: Bool = true
    /// An object or a deleted version that the current key does not open; nil if none was found.
    package var withFormerKey: String?
    /// Why the key of an object is unknown.
    package var keyDoubt: String?
    /// What a sealing has done here.
    package var sealing: SealingTally = SealingTally()

    package init(in location: String) { self.location = location }
}

/// What a sealing has done in one storage.
package struct SealingTally: Sendable, Equatable {
    /// The number of objects that were replaced by encrypted ones.
    package var sealed: Int = 0
    /// The number of deleted versions that were removed permanently.
    package var removed: Int = 0
    /// The number of objects and versions that stay as they are.
    package var left: Int = 0
    /// Why the first of them stays.
    package var obstacle: String?

    package init() {}

    package mutating func leave(_ count: Int, because reason: String) {
        left += count
        obstacle = obstacle ?? reason
    }

    package mutating func add(_ other: SealingTally) {
        (sealed, removed, left) = (sealed + other.sealed, removed + other.removed, left + other.left)
        obstacle = obstacle ?? other.obstacle
    }
}
