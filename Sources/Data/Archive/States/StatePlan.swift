package import Model

/// A state of a cluster that a storage can give: a backup, and the revision up to which the change log is replayed.
package struct StatePlan: Structure {
    package var backup: BackupManifest = BackupManifest()
    package var location: String = ""
    package var revision: Int64 = 0
    package var highestRevision: Int64 = 0
    package var lockedUntil: Timestamp?
    /// When the cluster had this state; released commands do not know it, so the controller does not send it.
    package var time: Timestamp?
    /// What else the user must know about the choice; nil if there is nothing.
    package var note: String?

    package init() {}

    /// Why the data is in doubt, and what was passed by; nil if there is nothing to say.
    package var warning: String? {
        let doubt: String? = backup.doubt.isEmpty ? nil : "the backup \(backup.name) was \(backup.doubt)"
        let all: [String] = [doubt, note].compactMap(\.self)
        return all.isEmpty ? nil : all.joined(separator: "; ")
    }

    package static let fields: [Field<StatePlan>] = [
        Field("backup", \.backup, "The backup to start from.", required: true),
        Field("location", \.location, "The location of the backup in its storage."),
        Field("revision", \.revision, "The revision of the state.", required: true),
        Field("highestRevision", \.highestRevision, "The highest revision that the cluster is known to have served."),
        Field("note", \.note, "What else the user must know about the choice, such as a backup that was passed by."),
        Field("lockedUntil", \.lockedUntil, "Until when object lock protects the state; missing without a lock."),
    ]
}
