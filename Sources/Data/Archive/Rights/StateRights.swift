package import Etcd
package import Model

/// What a storage knows about the users and roles of a state beyond its backup, and what a restore makes of that.
package struct StateRights: Structure {
    /// The rights that a restored state gets.
    package struct Outcome: Sendable {
        package var state: AuthState
        /// What the user must know, one sentence each.
        package var warnings: [String] = []
        /// Why the latest state would have rights that may have been taken away; nil if it can be restored.
        package var obstacle: String?
    }

    /// Whether the state is the latest one, which gets the rights of `today`.
    package var isLatest: Bool = false
    /// The last note before an earlier state; nil if the backup is later.
    package var then: RightsNote?
    /// The newest note of the cluster; nil if the backup is later.
    package var today: RightsNote?
    /// Whether that note is of another incarnation, whose auth revisions cannot be compared.
    package var isOfSuccessor: Bool = false
    /// Why a note cannot be read; nil if all can.
    package var failure: String?
    /// The time that has chosen the state; nil if none has.
    package var time: Timestamp?
    /// Whether exactly the state of the backup is wanted.
    package var isOfBackup: Bool = false

    /// How many rights a warning names, so that it fits into a status.
    private static let mostNamed: Int = 50

    package init() {}

    package static let fields: [Field<StateRights>] = [
        Field("latest", \.isLatest, "Whether the state is the latest one."),
        Field("then", \.then, "The last note before an earlier state."),
        Field("today", \.today, "The newest note."),
        Field("ofSuccessor", \.isOfSuccessor, "Whether the newest note is of another incarnation."),
        Field("failure", \.failure, "Why a note cannot be read."),
        Field("time", \.time, "The time that has chosen the state."),
        Field("ofBackup", \.isOfBackup, "Whether exactly the state of the backup is wanted."),
    ]

    /// Only the point and the version of the newest note, for a reader that may not see the hashes of passwords.
    var outline: StateRights {
        var outline: StateRights = StateRights()
        outline.time = time
        outline.isOfBackup = isOfBackup
        guard let today else { return outline }
        outline.today = RightsNote()
        outline.today?.state.version = today.state.version
        return outline
    }

    /// Decides the rights of the state.
    ///
    /// - Parameters:
    ///   - backup: The rights in its backup.
    ///   - dropped: The users that the spec of the source has dropped, as far as its record knows them.
    /// - Returns: The rights, and what the user must know about them.
    package func outcome(for backup: AuthState, dropped: Set<String> = []) -> Outcome {
        var outcome: Outcome = Outcome(state: backup)
        if let note = isLatest ? today : then { apply(note, to: &outcome) }
        // A person may have added a dropped user again by hand.
        let noted: Set<String> = Set(today?.droppedUsers ?? [])
        for user in dropped.union(noted) where !(noted.contains(user) && today?.state.has(user: user) == true) {
            outcome.state.remove(user: user)
        }
        if let failure {
            let problem: String = "the last changes of users and roles cannot be read (\(failure))"
            outcome.warnings.append("\(problem), so the state may have rights that were taken away")
            outcome.obstacle = problem
        }
        if !isLatest {
            outcome.obstacle = nil
            outcome.warnings += revived(in: outcome.state)
        }
        return outcome
    }

    private func apply(_ note: RightsNote, to outcome: inout Outcome) {
        let backup: AuthState = outcome.state
        if note.state.version > backup.version {
            outcome.state = note.state
            if let known = note.passwordRevision {
                if backup.version.revision > known { outcome.state.takePasswords(of: backup) }
                outcome.warnings.append(
                    "the users and roles are those of \(note.time.wholeSeconds), but their passwords were read "
                        + "earlier; set each password again that was new or changed shortly before")
            }
        }
        guard note.isRefused else { return }
        let problem: String = "the cluster has refused the controller's login since \(note.time.wholeSeconds)"
        if outcome.state.hasRoot {
            outcome.state.version.isEnabled = true
            outcome.warnings.append("\(problem), so later changes of users, roles and passwords are missing")
        } else {
            outcome.obstacle = "\(problem), so its users are unknown"
            outcome.warnings.append("\(problem), but the restored state has no users, and is open to everyone")
        }
    }

    /// Names what an earlier state allows and the newest note does not.
    private func revived(in state: AuthState) -> [String] {
        guard let today else { return [] }
        var present: AuthState = isOfSuccessor || today.state.version > state.version ? today.state : state
        if today.isRefused { present.version.isEnabled = true }
        if today.passwordRevision ?? .max <= state.version.revision { present.takePasswords(of: state) }
        let surplus: [String] = state.surplus(over: present).map(\.inert)
        guard !surplus.isEmpty else { return [] }
        let rest: String = surplus.count > Self.mostNamed ? ", and \(surplus.count - Self.mostNamed) more" : ""
        return [
            "this earlier state restores rights that were taken away since: "
                + surplus.prefix(Self.mostNamed).joined(separator: ", ") + rest
        ]
    }
}
