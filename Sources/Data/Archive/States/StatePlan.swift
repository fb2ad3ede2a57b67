package import Model

/// A state of a cluster that a storage can give: a backup, and the revision up to which the change log is replayed.
package struct StatePlan: Structure {
    package var backup: BackupManifest = BackupManifest()
    package var location: String = ""
    package var revision: Int64 = 0
    package var highestRevision: Int64 = 0
    package var lockedUntil: Timestamp?
    /// When the cluster had this state; nil if that is unknown.
    package var time: Timestamp?
    /// What the state leaves out and what limits its proof, one sentence each.
    package var notes: [String] = []
    /// What the storage knows about users and roles beyond the backup; it follows the plan as a part of its own.
    package var rights: StateRights?

    package init() {}

    package init(_ backup: BackupManifest, at revision: Int64) {
        self.backup = backup
        self.revision = revision
    }

    /// All that a user must know about the state, one sentence each; empty for an intact storage.
    package var warnings: [String] { [backup.doubtSentence].compactMap(\.self) + notes }

    package static let fields: [Field<StatePlan>] = [
        Field("backup", \.backup, "The backup to start from.", required: true),
        Field("location", \.location, "The location of the backup in its storage."),
        Field("revision", \.revision, "The revision of the state.", required: true),
        Field("highestRevision", \.highestRevision, "The highest revision that the cluster is known to have served."),
        Field("time", \.time, "When the cluster had this state."),
        Field("notes", \.notes, "What else the user must know about the choice, such as a backup that was passed by."),
        Field("lockedUntil", \.lockedUntil, "Until when object lock protects the state; missing without a lock."),
    ]
}
