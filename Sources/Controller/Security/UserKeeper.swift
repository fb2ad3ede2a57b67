import ControllerRuntime
import Crypto
import Model
import Observers
import Plans
import Store

/// Gathers the facts for `UserStep`, and performs its effects.
struct UserKeeper: Sendable {
    let store: RecordStore
    let access: ClusterAccess
    let finder: MemberFinder
    let jobs: JobBoard<Never, ChangeResult>
    let observations: ObservationBoard
    let events: EventRecorder
    let watch: UserWatch

    /// Whether users are being changed; no member gets another version meanwhile.
    func isWorking(on cluster: EtcdCluster) async -> Bool { await jobs.peek(UserWork.name, for: cluster).isUnderway }

    /// Replaces the users and passwords in recovered data by the present ones, before a client reaches the members.
    ///
    /// What cannot be applied here does not hold up the recovery: the next pass over the serving cluster retries it.
    ///
    /// - Returns: Whether the users were changed.
    func renew(in cluster: EtcdCluster, behind fence: [String: String], hasUsers: Bool) async throws -> Bool {
        guard let auth = cluster.spec.auth, auth.enabled,
            let book = try await UserBook.read(of: cluster, store)?.setBack
        else { return false }
        try await book.write(for: cluster, store)
        guard hasUsers, case .complete(let passwords) = try await read(auth, of: cluster) else { return false }
        var fenced = cluster
        for (index, member) in cluster.status.members.enumerated() {
            fenced.status.members[index].endpoint = fence[member.name] ?? member.endpoint
        }
        let wanted = WantedUsers(auth, passwords, in: cluster)
        do {
            _ = try await UserWork(
                store: store, access: access, finder: finder, cluster: fenced, book: book, wanted: wanted
            )
            .perform()
        } catch let problem as AccessProblem {
            events.warning(cluster, problem.reason, "the recovered data keeps its former passwords: \(problem)")
            return false
        }
        events.normal(cluster, "UsersApplied", "the recovered data has the present users and passwords")
        return true
    }

    /// Keeps the book of a deleted cluster whose data requires a password that the record may no longer name.
    func keepUnfinishedChange(of cluster: EtcdCluster) async throws {
        // A Secret that cannot be used must not hold up the deletion.
        guard let book = try? await UserBook.read(of: cluster, store) else { return }
        if let auth = cluster.spec.auth, auth.enabled {
            // Passwords that a person has deleted with the cluster are not kept.
            guard case .complete(let passwords)? = try? await read(auth, of: cluster),
                WantedUsers(auth, passwords, in: cluster).fingerprint != book.applied
            else { return }
        }
        try await KeptUserBook(store: store, uid: cluster.metadata.uid).keep(from: cluster)
    }

    /// Gives a record the book for the data of a deleted cluster, before a change of its spec can hide the password.
    func resume(in cluster: EtcdCluster, from former: EtcdCluster) async throws {
        try await KeptUserBook(store: store, uid: former.metadata.uid).give(to: cluster)
        // The step for the users reports a Secret that cannot be used.
        guard let auth = former.spec.auth, auth.enabled,
            try await OwnedSecrets(store: store, cluster: cluster).find(cluster.usersSecret) == nil,
            case .complete(let passwords)? = try? await read(auth, of: cluster)
        else { return }
        try await UserBook(rootPassword: passwords.root).write(for: cluster, store)
    }

    private func read(_ auth: ClusterAuth, of cluster: EtcdCluster) async throws -> UserPasswords.Reading {
        var secrets: [String: Secret] = [:]
        for reference in [auth.secretRef] + auth.users.compactMap(\.secretRef) {
            secrets[reference.name] = try await access.secrets(of: cluster).find(reference.name)
        }
        return UserPasswords.read(auth, from: secrets)
    }

    func facts(of cluster: EtcdCluster) async throws -> UserFacts {
        var facts = UserFacts()
        let book: UserBook? = try await UserBook.read(of: cluster, store)
        facts.applied = book?.applied
        facts.job = await jobs.peek(UserWork.name, for: cluster)
        if let book, case .absent = facts.job { facts.reading = await watch.reading(of: cluster, book, access, finder) }
        if let auth = UserStep.wanted(by: cluster, facts) {
            facts.passwords = try await read(auth, of: cluster)
            guard case .complete(let passwords) = facts.passwords else { return facts }
            let wanted = WantedUsers(auth, passwords, in: cluster)
            (facts.fingerprint, facts.summary) = (wanted.fingerprint, wanted.summary)
            guard facts.applied != facts.fingerprint else { return facts }
        } else if facts.applied == nil {
            return facts
        }
        facts.migrations = try await store.list(EtcdMigration.self, in: cluster.metadata.namespace)
        return facts
    }

    func perform(_ effect: UserEffect, for cluster: EtcdCluster, noting facts: inout UserFacts) async throws {
        switch effect {
        case .createPassword(let missing):
            var made = Secret()
            made.metadata = ObjectMeta(name: missing.secret, namespace: cluster.metadata.namespace)
            if cluster.metadata.annotations[RecordOrigin.key] != nil {
                made.metadata.annotations[RecordOrigin.key] = RecordOrigin.open
            }
            made.data["username"] = Base64.encode(Array(missing.user.utf8))
            made.data["password"] = Base64.encode(Array(Hex.encode(RandomBytes.make(count: 16)).utf8))
            try await store.create(made)
            events.normal(
                cluster, "PasswordCreated", "Secret \"\(missing.secret)\" contains a new password for \(missing.user)")
        case .beginBook(let password): try await UserBook(rootPassword: password).write(for: cluster, store)
        case .apply(let passwords):
            try await start(cluster.spec.auth.map { WantedUsers($0, passwords, in: cluster) }, for: cluster)
        case .distrust:
            try await UserBook.read(of: cluster, store)?.distrusted.write(for: cluster, store)
            watch.forget(cluster)
        case .disable: try await start(nil, for: cluster)
        case .forgetObservations: observations.invalidate(cluster.displayName)
        case .collect: _ = await jobs.collect(UserWork.name, for: cluster)
        case .readAgain: facts = try await self.facts(of: cluster)
        }
    }

    private func start(_ wanted: WantedUsers?, for cluster: EtcdCluster) async throws {
        guard let book = try await UserBook.read(of: cluster, store) else { return }
        await jobs.start(
            UserWork(store: store, access: access, finder: finder, cluster: cluster, book: book, wanted: wanted),
            for: cluster)
    }
}

extension UserStage: WorkedStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, from parts: ClusterParts) async throws -> UserFacts {
        try await parts.users.facts(of: cluster)
    }

    static func perform(
        _ effect: UserEffect, for cluster: EtcdCluster, noting facts: inout UserFacts, with parts: ClusterParts
    ) async throws {
        try await parts.users.perform(effect, for: cluster, noting: &facts)
    }
}
