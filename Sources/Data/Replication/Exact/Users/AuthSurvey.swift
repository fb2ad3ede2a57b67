import Etcd

/// The users and roles of a cluster.
struct AuthSurvey: Sendable, Equatable {
    /// A request that changes users or roles.
    enum Change: Sendable, Equatable {
        case addRole(String)
        case grant(EtcdPermission, to: String)
        case revoke(KeyRange, from: String)
        case deleteRole(String)
        case addUser(String, hasPassword: Bool)
        case setPassword(String, hash: [UInt8])
        /// Gives the user of these requests the password with which they log in.
        case setOwnPassword
        case give(role: String, to: String)
        case take(role: String, from: String)
        case deleteUser(String)
        case enable(Bool)

        /// Whether the request may give a user another password.
        var setsPassword: Bool {
            switch self {
            case .addUser, .setPassword, .setOwnPassword: true
            default: false
            }
        }
    }

    var isEnabled: Bool = false
    var users: [String: Set<String>] = [:]
    var roles: [String: Set<EtcdPermission>] = [:]
    /// The hashes of the passwords, which only a snapshot shows; empty for a user without a password.
    var passwords: [String: [UInt8]] = [:]

    /// Reads everything except the passwords.
    ///
    /// The users and roles that `known` has are not read again; `leastChanges(since:)` can prove that they are the same.
    static func read(_ cluster: EtcdEndpoints, known: AuthSurvey = AuthSurvey()) async throws -> AuthSurvey {
        do throws(EtcdError) {
            return try await cluster.perform(rounds: 3) { (client) throws(EtcdError) in
                var survey = AuthSurvey()
                for role in try await client.roles() {
                    // The role root may do everything, and releases of etcd show that differently.
                    survey.roles[role] =
                        if let permissions = role == "root" ? [] : known.roles[role] { permissions } else {
                            Set(try await client.rolePermissions(role))
                        }
                }
                // etcd takes a deleted role from its users.
                let deleted: Set<String> = Set(known.roles.keys).subtracting(survey.roles.keys)
                for user in try await client.users() {
                    survey.users[user] =
                        if let roles = known.users[user] { roles.subtracting(deleted) } else {
                            Set(try await client.userRoles(user))
                        }
                }
                // Authentication requires a user named root. Without that user the check, which needs a login attempt,
                // is skipped.
                survey.isEnabled = survey.users["root"] == nil ? false : try await client.hasAuthentication()
                return survey
            }
        } catch {
            throw ReplicationError(error, ClusterHead.name(cluster))
        }
    }

    /// How many requests it takes at least to add and delete the users and roles in which a former survey differs.
    ///
    /// etcd's auth revision counts each request. If it has risen by this number, nothing else has changed.
    func leastChanges(since former: AuthSurvey) -> Int {
        func count<Item>(_ old: [String: Set<Item>], _ new: [String: Set<Item>]) -> Int {
            new.reduce(old.keys.count { new[$0] == nil }) { $0 + (old[$1.key] == nil ? 1 + $1.value.count : 0) }
        }
        return count(former.users, users) + count(former.roles, roles)
    }

    /// How a destination differs from this source.
    func differences(of found: AuthSurvey) -> [ExactDifference] {
        var differences: [ExactDifference] = []
        if isEnabled != found.isEnabled {
            differences.append(.authentication(source: isEnabled, destination: found.isEnabled))
        }
        for name in Set(users.keys).union(found.users.keys).sorted() {
            if users[name] != found.users[name] {
                differences.append(.user(name))
            } else if passwords[name] != found.passwords[name] {
                differences.append(.password(name))
            }
        }
        let names = Set(roles.keys).union(found.roles.keys).sorted()
        return differences + names.filter { roles[$0] != found.roles[$0] }.map { .role($0) }
    }

    /// The requests that make a destination equal to this source, as far as that is safe.
    ///
    /// - Parameters:
    ///   - found: the destination.
    ///   - login: the user of these requests, who keeps the password and the roles; nil for requests without one.
    ///   - takesHashes: whether the destination can store the hash of a password.
    /// - Returns: the requests in their order.
    func changes(of found: AuthSurvey, login: String?, takesHashes: Bool) -> [Change] {
        var changes: [Change] = found.isEnabled && !isEnabled ? [.enable(false)] : []
        for (role, wanted) in roles.sorted(by: { $0.key < $1.key }) {
            if found.roles[role] == nil { changes.append(.addRole(role)) }
            let (present, ranges) = (found.roles[role] ?? [], Set(wanted.map(\.range)))
            // A permission for the same keys replaces the old one.
            changes += Self.sorted(present).filter { !ranges.contains($0.range) }.map { .revoke($0.range, from: role) }
            changes += Self.sorted(wanted.subtracting(present)).map { .grant($0, to: role) }
        }
        for user in users.keys.sorted() {
            let isKept = found.users[user] != nil && user == login
            changes += self.changes(of: user, in: found, isKept: isKept, takesHashes: takesHashes)
        }
        changes += found.users.keys.filter { users[$0] == nil && $0 != login }.sorted().map { .deleteUser($0) }
        changes += found.roles.keys.filter { roles[$0] == nil }.sorted().map { .deleteRole($0) }
        // Without a login that works there, no later request would be accepted.
        guard isEnabled, !found.isEnabled, let login, users[login] != nil else { return changes }
        let hasPassword: Bool = found.users[login] == nil ? takesHashes : passwords[login] == found.passwords[login]
        return changes + (hasPassword ? [] : [.setOwnPassword]) + [.enable(true)]
    }

    private func changes(of user: String, in found: AuthSurvey, isKept: Bool, takesHashes: Bool) -> [Change] {
        let (wanted, hash) = (users[user] ?? [], passwords[user] ?? [])
        var (changes, present): ([Change], Set<String>?) = ([], found.users[user])
        // etcd cannot give a password to a user without one, or the reverse, and does not delete root.
        if present != nil, !isKept, user != "root", hash.isEmpty != (found.passwords[user] ?? []).isEmpty {
            (changes, present) = ([.deleteUser(user)], nil)
        }
        if present == nil { changes.append(.addUser(user, hasPassword: !hash.isEmpty)) }
        if takesHashes, !isKept, !hash.isEmpty, hash != found.passwords[user] {
            changes.append(.setPassword(user, hash: hash))
        }
        changes += wanted.subtracting(present ?? []).sorted().map { .give(role: $0, to: user) }
        guard !isKept else { return changes }
        return changes + (present ?? []).subtracting(wanted).sorted().map { .take(role: $0, from: user) }
    }

    private static func sorted(_ permissions: Set<EtcdPermission>) -> [EtcdPermission] {
        permissions.sorted { $0.range.description < $1.range.description }
    }
}
