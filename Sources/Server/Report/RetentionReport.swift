package import Model

/// Which scheduled backups of a cluster the controller keeps under a retention policy, and which it lets go.
package struct RetentionReport: Structure {
    package struct Kept: Structure {
        package var name: String = ""
        /// Why the backup stays, the most important reason first.
        package var reasons: [String] = []

        package init() {}

        package init(_ name: String, _ reasons: [String]) { (self.name, self.reasons) = (name, reasons) }

        package static let fields: [Field<Kept>] = [
            Field("name", \.name, "The name of the EtcdBackup."),
            Field("reasons", \.reasons, "Why the backup stays, the most important reason first."),
        ]
    }

    /// The backups that stay, newest first.
    package var kept: [Kept] = []
    /// The names of the backups that may be deleted, oldest first.
    package var removed: [String] = []

    package init() {}

    package static let fields: [Field<RetentionReport>] = [
        Field("kept", \.kept, "The backups that stay, newest first."),
        Field("removed", \.removed, "The names of the backups that may be deleted, oldest first."),
    ]
}
