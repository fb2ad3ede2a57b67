import ControllerRuntime
import Crypto
import Etcd
import Model
import Observers
import Plans
import Store

extension ConditionType {
    /// The users and roles in etcd match the record.
    static let usersReady: ConditionType = "UsersReady"
}

/// Keeps the users and roles of a Local cluster as its record and its Secrets describe them.
///
/// The password of root is stored and given to everything that connects to the members before authentication is enabled.
struct UserKeeper {
    private static let job = "users"

    let services: ControllerServices

    /// Takes the next step.
    ///
    /// - Returns: Whether another step follows at once.
    func advance(_ cluster: inout EtcdCluster, at now: Timestamp) async throws -> Bool {
        let auth = cluster.spec.auth.flatMap { $0.enabled ? $0 : nil }
        let book = try await UserBook.read(of: cluster, services.store)
        switch await services.changes.state(of: Self.job, for: cluster) {
        case .waiting, .running: return false
        case .finished where book == nil:
            // Authentication was disabled, and the password of root was removed with it.
            if case .success(let result) = await services.changes.takeResult(of: Self.job, for: cluster) {
                announce(result, cluster)
            }
        case .finished:
            await report(&cluster, at: now)
            return false
        case nil: break
        }
        guard auth != nil || book != nil else {
            cluster.status.conditions.removeAll { $0.type == .usersReady }
            return false
        }
        // A restored cluster may show its ID only to a user.
        let hasFormed = !cluster.status.clusterID.isEmpty || cluster.status.restore?.phase == .succeeded
        guard !cluster.spec.paused, hasFormed else { return false }
        do {
            guard let auth else {
                if let book { await disable(cluster, book) }
                return false
            }
            let wanted = try await wanted(auth, cluster)
            return try await apply(wanted, book, &cluster, at: now)
        } catch let problem as AccessProblem {
            fail(&cluster, problem.reason, problem.description, at: now)
            return false
        }
    }

    /// Whether users are being changed; no member gets another version meanwhile.
    func isWorking(on cluster: EtcdCluster) async -> Bool {
        switch await services.changes.state(of: Self.job, for: cluster) {
        case .waiting, .running: true
        case .finished, nil: false
        }
    }

    private func apply(
        _ wanted: WantedUsers, _ book: UserBook?, _ cluster: inout EtcdCluster, at now: Timestamp
    ) async throws -> Bool {
        if book?.applied != wanted.fingerprint, try await isFrozen(cluster) {
            set(
                &cluster, .false, "Frozen",
                "a migration has frozen the cluster; users and roles are applied when it accepts writes again", at: now)
            return false
        }
        let versions = UserTiming.mixedVersions(in: cluster.status)
        if book?.applied != wanted.fingerprint, !versions.isEmpty {
            set(
                &cluster, .false, "Upgrading",
                "the members run etcd \(versions.map(\.description).joined(separator: " and ")); users and roles are "
                    + "applied when the upgrade has ended, and the former passwords are valid until then", at: now)
            return false
        }
        guard let book else {
            try await UserBook(rootPassword: wanted.rootPassword).write(for: cluster, services.store)
            set(
                &cluster, .false, "Preparing", "everything that connects to the members gets the password first",
                at: now)
            return true
        }
        guard book.applied != wanted.fingerprint else {
            // A restart lost the result, or a Secret that could not be used is as before.
            if cluster.status.conditions[.usersReady]?.status != .true {
                set(&cluster, .true, "Applied", "\(wanted.summary) match the record", at: now)
            }
            return false
        }
        // The status that names the Secret with the password is stored before authentication is enabled.
        if book.applied.isEmpty, cluster.status.conditions[.usersReady]?.reason != "Applying" {
            set(&cluster, .false, "Applying", "users and roles are created", at: now)
            return true
        }
        let work = UserWork(services: services, cluster: cluster, book: book)
        await services.changes.start(Self.job, for: cluster) { [services, cluster] _ in
            let (new, message) = try await work.apply(wanted)
            try await new.write(for: cluster, services.store)
            return ChangeResult(message: message)
        }
        return false
    }

    /// Whether a migration may have frozen the cluster.
    ///
    /// The freeze is an alarm, which weakens the permission checks of etcd 3.4 and 3.5. Authentication that is enabled
    /// meanwhile would protect less than the condition says.
    private func isFrozen(_ cluster: EtcdCluster) async throws -> Bool {
        try await services.store.list(EtcdMigration.self, in: cluster.metadata.namespace).contains {
            // A completed migration may have frozen an earlier cluster of the same name.
            $0.spec.sourceRef.name == cluster.metadata.name && $0.isSourceFrozen
                && ["", cluster.status.clusterID].contains($0.status.sourceClusterID)
        }
    }

    private func disable(_ cluster: EtcdCluster, _ book: UserBook) async {
        let work = UserWork(services: services, cluster: cluster, book: book)
        await services.changes.start(Self.job, for: cluster) { [services, cluster] _ in
            try await work.disable()
            try await OwnedSecrets(store: services.store, cluster: cluster).remove(cluster.usersSecret)
            return ChangeResult(
                message: "authentication is disabled; users and roles stay in etcd and have no effect")
        }
    }

    // MARK: The record and its Secrets

    private func wanted(_ auth: ClusterAuth, _ cluster: EtcdCluster) async throws -> WantedUsers {
        var wanted = WantedUsers(
            rootPassword: try await password(of: "root", auth.secretRef, "spec.auth.secretRef", cluster))
        for (index, user) in auth.users.enumerated() {
            wanted.users[user.name] = Set(user.roles)
            var secret: String?
            if let reference = user.secretRef {
                secret = try await password(
                    of: user.name, reference, "spec.auth.users[\(index)].secretRef", cluster)
            }
            wanted.passwords.updateValue(secret, forKey: user.name)
        }
        for role in auth.roles { wanted.roles[role.name] = Set(role.permissions.map(EtcdPermission.init)) }
        return wanted
    }

    /// The password of a user from its Secret, which is created if it does not exist.
    ///
    /// It does not belong to the cluster, because the data of a deleted cluster still requires the password.
    private func password(
        of user: String, _ reference: LocalReference, _ field: String, _ cluster: EtcdCluster
    ) async throws -> String {
        guard let secret = try await services.access.secrets(of: cluster).find(reference.name) else {
            var made = Secret()
            made.metadata = ObjectMeta(name: reference.name, namespace: cluster.metadata.namespace)
            let password = Hex.encode(RandomBytes.make(count: 16))
            made.data["username"] = Base64.encode(Array(user.utf8))
            made.data["password"] = Base64.encode(Array(password.utf8))
            try await services.store.create(made)
            services.events.normal(
                cluster, "PasswordCreated", "Secret \"\(reference.name)\" contains a new password for \(user)")
            return password
        }
        func problem(_ reason: String, _ text: String) -> AccessProblem {
            AccessProblem(reason: reason, description: "\(field): Secret \"\(reference.name)\" \(text)")
        }
        if let name = secret.line("username"), name != user {
            throw problem("SecretInvalid", "is for the user \(name), but must be for \(user); correct username")
        }
        guard let password = secret.line("password"), !password.isEmpty else {
            throw problem("SecretIncomplete", "needs a password")
        }
        return password
    }

    // MARK: Status and events

    private func report(_ cluster: inout EtcdCluster, at now: Timestamp) async {
        switch await services.changes.takeResult(of: Self.job, for: cluster) {
        case .success(let result):
            set(&cluster, .true, "Applied", result.message, at: now)
            announce(result, cluster)
        case .failure(let error) where !(error is CancellationError):
            let reason = (error as? AccessProblem)?.reason ?? "UsersNotApplied"
            fail(&cluster, reason, "\(error)", at: now)
        default: break
        }
    }

    private func announce(_ result: ChangeResult, _ cluster: EtcdCluster) {
        services.events.normal(cluster, "UsersApplied", result.message)
        // Clients with the former password or without one are replaced.
        services.observations.invalidate(cluster.displayName)
    }

    private func fail(_ cluster: inout EtcdCluster, _ reason: String, _ message: String, at now: Timestamp) {
        if cluster.status.conditions[.usersReady]?.message != message {
            services.events.warning(cluster, reason, message)
            cluster.status.lastErrors.record(RecordedError(code: reason, description: message, at: now))
        }
        set(&cluster, .false, reason, message, at: now)
    }

    private func set(
        _ cluster: inout EtcdCluster, _ status: ConditionStatus, _ reason: String, _ message: String, at now: Timestamp
    ) {
        cluster.status.conditions.set(
            Condition(.usersReady, status, reason: reason, message: message), at: now,
            generation: cluster.metadata.generation)
    }
}

extension EtcdPermission {
    /// The permission of a record.
    init(_ permission: ClusterPermission) {
        let access: Access =
            switch permission.access {
            case .read: .read
            case .write: .write
            case .readWrite: .readWrite
            }
        self.init(access, on: permission.key.map { KeyRange.key($0) } ?? .prefix(permission.prefix ?? ""))
    }
}
