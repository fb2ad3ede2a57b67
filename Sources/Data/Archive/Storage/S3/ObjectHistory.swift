import Model

/// What a bucket with versions holds under one name.
struct ObjectHistory {
    struct Version {
        let object: S3Listing.Object
        let id: VersionID
        /// Whether a plain request reads it.
        let isCurrent: Bool
        /// When it was deleted or overwritten; only Google shows that, and has no delete markers.
        var end: Timestamp?
    }

    /// The newest first, as S3 lists them.
    var versions: [Version] = []
    /// The times of the delete markers.
    var deletions: [Timestamp] = []

    var current: Version? { versions.first { $0.isCurrent } }

    /// When the object was last deleted, if it has no current version.
    var lastDeletion: Timestamp? { (deletions + versions.compactMap(\.end)).max() }

    /// Adds the next version of a listing; Google lists the oldest first.
    mutating func add(_ version: Version) {
        guard case .generation(let own) = version.id else { return versions.append(version) }
        let older: Int? = versions.firstIndex { if case .generation(let other) = $0.id { other < own } else { false } }
        versions.insert(version, at: older ?? versions.count)
    }

    /// Whether the object was written once, and is not deleted.
    var isUntouched: Bool { versions.count == 1 && current != nil }

    /// The last version that was written up to a time.
    func written(by time: Timestamp) -> Version? { versions.first { $0.object.modified <= time } }

    /// The version that a plain request has read at a time.
    func visible(at time: Timestamp) -> Version? {
        guard let version = written(by: time) else { return nil }
        if let end = version.end, end <= time { return nil }
        let isDeleted: Bool = !version.isCurrent && deletions.contains { version.object.modified <= $0 && $0 <= time }
        return isDeleted ? nil : version
    }
}
