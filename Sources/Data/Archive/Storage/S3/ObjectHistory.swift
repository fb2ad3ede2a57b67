import Model

/// What a bucket with versions holds under one name.
struct ObjectHistory {
    struct Version {
        let object: S3Listing.Object
        let id: String
        /// Whether a plain request reads it.
        let isCurrent: Bool
    }

    /// The newest first, as S3 lists them.
    var versions: [Version] = []
    /// The times of the delete markers.
    var deletions: [Timestamp] = []

    var current: Version? { versions.first { $0.isCurrent } }

    /// Whether the object was written once, and is not deleted.
    var isUntouched: Bool { versions.count == 1 && current != nil }

    /// The last version that was written up to a time.
    func written(by time: Timestamp) -> Version? { versions.first { $0.object.modified <= time } }

    /// The version that a plain request has read at a time.
    func visible(at time: Timestamp) -> Version? {
        guard let version = written(by: time) else { return nil }
        let isDeleted: Bool = !version.isCurrent && deletions.contains { version.object.modified <= $0 && $0 <= time }
        return isDeleted ? nil : version
    }
}
