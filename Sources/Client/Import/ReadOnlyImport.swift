import Model

/// What an import does and says if its user lacks etcd's role root.
enum ReadOnlyImport {
    /// Whether a member serves the user and denies it only the Status, as some releases do.
    static func isStatusDenied(by member: MemberHealth) -> Bool {
        member.isServing && member.status.failure?.failureClass == .refused
    }

    /// Refuses options that ask for backups, because none could be made.
    ///
    /// - Throws: `CommandFailure`.
    static func refuse(_ given: Set<String>, _ protection: ProtectionOptions) throws {
        var asking: Set<String> = Set(ProtectionOptions.options.map(\.name) + ["keep-node-files"])
        if !protection.logsChanges { asking.remove("change-log") }
        if !protection.drills { asking.remove("drill") }
        if !protection.compacts { asking.remove("compact") }
        if !protection.defragments { asking.remove("defragment") }
        guard let option = given.contains("to") ? "to" : given.intersection(asking).min() else { return }
        guard !["compact", "defragment"].contains(option) else {
            throw CommandFailure("\"--\(option)\" needs a user with etcd's role root")
        }
        throw CommandFailure(
            "\"--\(option)\" needs backups, and etcd sends snapshots only to the role root; use a user with that role, "
                + "or remove the option to only watch the cluster")
    }

    /// What is missing without the role.
    static func warning(_ health: HealthObservation) -> String {
        let status: String =
            health.members.contains(where: isStatusDenied)
            ? " This release of etcd also denies the Status, so revisions, sizes, alarms and the leader are unknown."
            : ""
        return
            "the user lacks etcd's role root, so Lodestone only watches: no backups, change log or trial restores, no "
            + "comparison of values and users, and no analysis of the keyspace.\(status) For these, run the command "
            + "again with a user that has the role root"
    }
}
