package import Model

extension ConditionType {
    /// Exists, and is false, until the users are applied for the first time; later failures leave the cluster protected.
    package static let usersRequired: ConditionType = "UsersRequired"
}

extension EtcdCluster {
    fileprivate static let pendingUsers: String = "spec.auth is not applied yet"

    /// The condition Ready of a serving cluster that may still accept clients without the login that its record asks for.
    var lackOfUsers: Condition? {
        guard spec.provider == .local, spec.auth?.enabled ?? false else { return nil }
        let users: Condition? = status.conditions[.usersReady]
        guard users == nil || status.conditions[.usersRequired] != nil else { return nil }
        return Condition(
            .ready, .false, reason: "UsersPending", message: Self.pendingUsers + (users.map { ": \($0.message)" } ?? "")
        )
    }
}

/// The passwords in the Secrets that a record names.
package struct UserPasswords: Equatable, Sendable {
    package var root: String
    /// Users that log in with a certificate have none.
    package var users: [String: String] = [:]

    /// A Secret that does not exist yet.
    package struct Missing: Equatable, Sendable {
        package var user: String
        package var secret: String
    }

    /// What the Secrets of a record contain.
    package enum Reading: Equatable, Sendable {
        case complete(UserPasswords)
        case missing([Missing])
        case invalid(AccessProblem)
    }

    /// Reads the passwords from the Secrets that exist, by name, up to the first one that cannot be used.
    package static func read(_ auth: ClusterAuth, from secrets: [String: Secret]) -> Reading {
        var (passwords, missing): (UserPasswords, [Missing]) = (UserPasswords(root: ""), [])
        let users = auth.users.enumerated().compactMap { index, user in
            user.secretRef.map { (user.name, $0.name, "spec.auth.users[\(index)].secretRef") }
        }
        for (index, (user, name, field)) in ([("root", auth.secretRef.name, "spec.auth.secretRef")] + users)
            .enumerated()
        {
            guard let secret = secrets[name] else {
                if missing.contains(where: { $0.secret == name }) { break }
                missing.append(Missing(user: user, secret: name))
                continue
            }
            func problem(_ reason: String, _ text: String) -> Reading {
                guard missing.isEmpty else { return .missing(missing) }
                let message: String = "\(field): Secret \"\(name)\" \(text)"
                return .invalid(AccessProblem(reason: reason, subject: user, description: message))
            }
            if let text = secret.encodingProblem(of: ["username", "password"]) {
                return problem("SecretInvalid", text)
            }
            if let other = secret.line("username"), other != user {
                return problem("SecretInvalid", "is for the user \(other), but must be for \(user); correct username")
            }
            guard let password = secret.line("password"), !password.isEmpty else {
                return problem("SecretIncomplete", "needs a password")
            }
            if index == 0 { passwords.root = password } else { passwords.users[user] = password }
        }
        return missing.isEmpty ? .complete(passwords) : .missing(missing)
    }
}

/// What is known about the users of a Local cluster.
package struct UserFacts: Sendable {
    /// The job that changes users in etcd.
    package var job: JobState<Never, ChangeResult> = .absent
    /// The fingerprint of everything that was applied, which is empty before the first time; nil without a book.
    package var applied: String?
    /// The passwords; nil unless ``UserStep/wanted(by:_:)`` names users.
    package var passwords: UserPasswords.Reading?
    /// The fingerprint of what the record asks for, and the same in words; both need complete passwords.
    package var fingerprint: String = ""
    package var summary: String = ""
    /// What etcd has shown since the users were applied; nil before the first reading.
    package var reading: UserReading?
    /// The migrations of the namespace; needed only if there is something to apply or to disable.
    package var migrations: [EtcdMigration] = []

    package init() {}
}

package enum UserEffect: Equatable, Sendable {
    /// Creates a Secret with a random password, and reports it.
    ///
    /// It does not belong to the cluster, because the data of a deleted cluster still requires the password.
    case createPassword(UserPasswords.Missing)
    /// Begins the book, from which everything that connects to the members gets the password of root.
    case beginBook(rootPassword: String)
    /// Starts the job that applies users and roles, and enables authentication.
    case apply(UserPasswords)
    /// Notes in the book that etcd may have other users and passwords, so that those of the record are applied again.
    case distrust
    /// Starts the job that disables authentication and removes the book.
    case disable
    /// Drops the observations, so that clients with the former password or without one are replaced.
    case forgetObservations
    /// Drops the result of the job, which the step has seen.
    case collect
    case readAgain
}

/// Keeps the users and roles of a Local cluster as its record and its Secrets describe them.
///
/// The password of root is stored and given to everything that connects to the members before authentication is enabled.
package struct UserStep {
    /// When the following step is due.
    package enum Sequel: Sendable {
        /// When the record is woken.
        case later
        /// At once, after the record is stored.
        case nextPass
        /// In this pass, with new facts.
        case now
    }

    private static let changedReason: String = "ChangedInEtcd"

    package private(set) var step: Step<EtcdCluster, UserEffect>
    package private(set) var sequel: Sequel = .later
    private let now: Timestamp

    /// Takes the next step.
    package init(_ cluster: EtcdCluster, _ facts: UserFacts, now: Timestamp) {
        (step, self.now) = (Step(cluster), now)
        proceed(cluster, facts)
        if !facts.job.isUnderway { noteFirstTime(facts) }
    }

    private mutating func noteFirstTime(_ facts: UserFacts) {
        let cluster: EtcdCluster = step.record
        if cluster.spec.auth?.enabled ?? false, (facts.applied ?? "").isEmpty,
            let users = cluster.status.conditions[.usersReady], users.status != .true
        {
            step.record.status.conditions.set(
                Condition(.usersRequired, .false, reason: "Preparing", message: EtcdCluster.pendingUsers), at: now,
                generation: cluster.metadata.generation)
        } else if cluster.status.conditions[.usersRequired] != nil {
            step.record.status.conditions.removeAll { $0.type == .usersRequired }
            // That pass sets Ready.
            if sequel == .later { sequel = .nextPass }
        }
    }

    private mutating func proceed(_ cluster: EtcdCluster, _ facts: UserFacts) {
        guard Self.isFree(facts) else {
            report(facts.job)
            return
        }
        // Authentication was disabled, and the password of root was removed with it.
        if case .succeeded(let result) = facts.job { announce(result) }
        guard cluster.spec.auth?.enabled ?? false || facts.applied != nil else {
            step.record.status.conditions.removeAll { $0.type == .usersReady }
            step.record.status.auth = nil
            return
        }
        guard Self.mayChange(cluster) else {
            if isNews(facts.reading) { confirm(by: facts.reading, "the users are as they were applied") }
            return
        }
        switch facts.passwords {
        case nil where UserTiming.isFollowing(cluster, by: facts.migrations): awaitWayBack()
        case nil: step.effects.append(.disable)
        case .missing(let secrets):
            step.effects += secrets.map { .createPassword($0) }
            sequel = .now
        case .invalid(let problem):
            fail(problem.reason, problem.description)
            step.record.status.auth = ClusterAuthStatus(failedUser: problem.subject)
        case .complete(let passwords): apply(passwords, facts)
        }
    }

    /// The users whose passwords the next step needs, by the job and the book in `facts`.
    package static func wanted(by cluster: EtcdCluster, _ facts: UserFacts) -> ClusterAuth? {
        isFree(facts) && mayChange(cluster) ? cluster.spec.auth.flatMap { $0.enabled ? $0 : nil } : nil
    }

    /// Whether no job runs, and no result of one belongs into the condition.
    private static func isFree(_ facts: UserFacts) -> Bool {
        if case .absent = facts.job { return true }
        return !facts.job.isUnderway && facts.applied == nil
    }

    private static func mayChange(_ cluster: EtcdCluster) -> Bool {
        // A restored cluster may show its ID only to a user.
        !cluster.spec.paused && (!cluster.status.clusterID.isEmpty || cluster.status.restore?.phase == .succeeded)
    }

    private mutating func apply(_ passwords: UserPasswords, _ facts: UserFacts) {
        let condition = step.record.status.conditions[.usersReady]
        let versions = UserTiming.mixedVersions(in: step.record.status)
        if facts.applied == facts.fingerprint {
            // A restart lost the result, or a Secret that could not be used is as before.
            confirm(by: facts.reading, "\(facts.summary) match the record")
            guard facts.reading == .changed || facts.reading == .disabled else { return }
            step.effects.append(.distrust)
            sequel = .nextPass
        } else if UserTiming.isFrozen(step.record, by: facts.migrations) {
            set(
                .false, "Frozen",
                "a migration has frozen the cluster; users and roles are applied when it accepts writes again")
        } else if UserTiming.isFollowing(step.record, by: facts.migrations) {
            awaitWayBack()
        } else if !versions.isEmpty {
            set(
                .false, "Upgrading",
                "the members run etcd \(versions.map(\.description).joined(separator: " and ")); users and roles are "
                    + "applied when the upgrade has ended, and the former passwords are valid until then")
        } else if facts.applied == nil {
            step.effects.append(.beginBook(rootPassword: passwords.root))
            set(.false, "Preparing", "everything that connects to the members gets the password first")
            sequel = .nextPass
        } else if facts.applied == "", condition?.reason != "Applying" {
            // The status that names the Secret with the password is stored before authentication is enabled.
            set(.false, "Applying", "users and roles are created")
            sequel = .nextPass
        } else {
            // Most changes by hand concern other users, which is no reason to take Ready back.
            if let condition, condition.status != .false, condition.reason != Self.changedReason {
                set(.false, "Applying", "users and roles are changed")
            }
            step.effects.append(.apply(passwords))
        }
    }

    /// Whether a reading changes the condition during a pause, in which the present spec is not compared.
    private func isNews(_ reading: UserReading?) -> Bool {
        guard let reading, let condition = step.record.status.conditions[.usersReady] else { return false }
        let wasDisabled: Bool = condition.reason == EtcdCluster.disabledAuthReason
        guard reading == .same else { return reading == .disabled || condition.status != .false || wasDisabled }
        return condition.status == .unknown
    }

    /// Shows whether etcd still has the users that were applied.
    private mutating func confirm(by reading: UserReading?, _ summary: String) {
        let former: Condition? = step.record.status.conditions[.usersReady]
        switch reading {
        case .disabled:
            let message: String = "authentication was disabled in etcd, so every client has all rights"
            let reason: String = EtcdCluster.disabledAuthReason
            if former?.reason != reason { step.warning(reason, message) }
            set(.false, reason, message)
        case .changed: set(.unknown, Self.changedReason, "users or roles may have changed in etcd")
        case .failed(let cause): set(.unknown, "NotObserved", "the users cannot be read from etcd: \(cause)")
        case .same, nil:
            guard ![.quorumLost, .failed, .unknown].contains(step.record.status.phase) else {
                return set(.unknown, "NotObserved", "the users cannot be read while no quorum serves")
            }
            // The message of the job says more than the summary.
            set(.true, "Applied", former.flatMap { $0.status == .true ? $0.message : nil } ?? summary)
        }
    }

    /// The way back would undo each change.
    private mutating func awaitWayBack() {
        set(
            .false, "Frozen",
            "the cluster follows the destination of its migration; users and roles are applied after the way back")
    }

    private mutating func report(_ job: JobState<Never, ChangeResult>) {
        switch job {
        case .succeeded(let result):
            set(.true, "Applied", result.message)
            announce(result)
        case .failed(let error):
            let problem: AccessProblem? = error as? AccessProblem
            fail(problem?.reason ?? "UsersNotApplied", "\(error)")
            if problem?.reason == "RoleMissing" {
                step.record.status.auth = ClusterAuthStatus(missingRole: problem?.subject)
            }
        case .absent, .waiting, .running, .cancelled: break
        }
    }

    private mutating func announce(_ result: ChangeResult) {
        step.normal("UsersApplied", result.message)
        step.effects.append(.forgetObservations)
    }

    private mutating func fail(_ reason: String, _ message: String) {
        if step.record.status.conditions[.usersReady]?.message != message { step.error(reason, message, at: now) }
        set(.false, reason, message)
    }

    private mutating func set(_ status: ConditionStatus, _ reason: String, _ message: String) {
        step.record.status.auth = nil
        step.record.status.conditions.set(
            Condition(.usersReady, status, reason: reason, message: message), at: now,
            generation: step.record.metadata.generation)
    }
}
