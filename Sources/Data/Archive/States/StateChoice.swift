package import Model

/// The plan of a restore: a backup, the segments after it, and all that looks newer but is not used.
package struct StateChoice: Sendable {
    package let backup: BackupManifest
    package let revision: Int64
    package let route: LogRoute
    package internal(set) var omissions: [Omission] = []
    /// The time up to which the backups and the recorder show that no change followed the state; nil if they do not.
    package internal(set) var idleTime: Timestamp?
    /// What else limits the proof of the state, as sentences.
    var remarks: [String] = []

    /// All that a user must know, one sentence each; empty for an intact storage.
    package var warnings: [String] { [backup.doubtSentence].compactMap(\.self) + notes }

    /// The warnings that the manifest does not show.
    var notes: [String] { Omission.sentences(of: omissions) + remarks }
}
