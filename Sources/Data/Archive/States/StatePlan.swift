package import Model

/// A state of a cluster that a storage can give: a backup, and the revision up to which the change log is replayed.
package struct StatePlan: Structure {
    /// The backup to start from.
    package var backup: BackupManifest = BackupManifest()
    /// The location of the backup in its storage.
    package var location: String = ""
    /// The revision of the state.
    package var revision: Int64 = 0
    /// The highest revision that the cluster is known to have served.
    package var highestRevision: Int64 = 0

    /// Creates an empty plan.
    package init() {}

    /// Why the data is in doubt; nil if it is not.
    package var warning: String? { backup.doubt.isEmpty ? nil : "the backup \(backup.name) was \(backup.doubt)" }

    /// The fields.
    package static let fields: [Field<StatePlan>] = [
        Field("backup", \.backup, "The backup to start from.", required: true),
        Field("location", \.location, "The location of the backup in its storage."),
        Field("revision", \.revision, "The revision of the state.", required: true),
        Field("highestRevision", \.highestRevision, "The highest revision that the cluster is known to have served."),
    ]
}
