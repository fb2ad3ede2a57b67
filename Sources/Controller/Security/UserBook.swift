import Crypto
import Etcd
import Model
import Plans
import Store

/// The users and roles that the controller has applied to a cluster, as its Secret contains them.
///
/// Only these are removed when the record no longer names them. etcd does not show passwords, so their fingerprints show
/// whether one must be changed.
struct UserBook: Equatable, Sendable {
    /// The password of root with which the controller logs in.
    var rootPassword: String
    /// The fingerprint of everything that was applied; empty before the first time.
    var applied = ""
    /// The fingerprint of each user's password; empty for users that log in with a certificate.
    var users: [String: String] = [:]
    var roles: Set<String> = []
    /// The passwords that root had before, or got from a change that may have been interrupted, the newest first.
    ///
    /// Recovered data may require one of them.
    var formerRootPasswords: [String] = []
    /// The users that the controller has deleted; recovered data may still have them.
    var formerUsers: Set<String> = []
    /// etcd's auth revision after the users were applied; nil if it is unknown.
    var authRevision: Int64?

    /// How many former passwords are kept; a recovery uses the newest backup.
    private static let passwordLimit: Int = 32

    /// Reads the book of a cluster; nil if its users are not managed.
    static func read(of cluster: EtcdCluster, _ store: RecordStore) async throws -> UserBook? {
        guard cluster.spec.auth?.enabled ?? false || cluster.status.tls != nil else { return nil }
        let secret = try await OwnedSecrets(store: store, cluster: cluster).find(cluster.usersSecret)
        guard let secret, let password = secret.text("password") else { return nil }
        var book = UserBook(rootPassword: password)
        book.applied = secret.text("applied") ?? ""
        let state = try Value(json: secret.text("state") ?? "{}")
        for (name, fingerprint) in state["users"]?.members ?? [:] { book.users[name] = fingerprint.string ?? "" }
        book.roles = Set((state["roles"]?.array ?? []).compactMap(\.string))
        book.formerRootPasswords = (state["formerRootPasswords"]?.array ?? []).compactMap(\.string)
        book.formerUsers = Set((state["formerUsers"]?.array ?? []).compactMap(\.string))
        book.authRevision = state["authRevision"]?.integer
        return book
    }

    func write(for cluster: EtcdCluster, _ store: RecordStore) async throws {
        var members = Value.Members()
        for (name, fingerprint) in users.sorted(by: { $0.key < $1.key }) { members.append(name, .string(fingerprint)) }
        var state: Value = [
            "users": .object(members), "roles": .array(roles.sorted().map { .string($0) }),
            "formerRootPasswords": .array(formerRootPasswords.map { .string($0) }),
            "formerUsers": .array(formerUsers.sorted().map { .string($0) }),
        ]
        if let authRevision { state["authRevision"] = .integer(authRevision) }
        try await OwnedSecrets(store: store, cluster: cluster).put(
            cluster.usersSecret, ["password": rootPassword, "applied": applied, "state": state.json])
    }

    /// Notes that other work is about to change the users in etcd, so that those of the record are applied again.
    static func doubt(of cluster: EtcdCluster, _ store: RecordStore) async throws {
        guard var book = try await read(of: cluster, store), !book.applied.isEmpty else { return }
        book.applied = unknown
        try await book.write(for: cluster, store)
    }

    /// Stands for a fingerprint while a change in etcd may have been interrupted.
    static let unknown = "unknown"
    /// Stands for a password that may have been set, and can be set again.
    static let unconfirmed = "unconfirmed"

    /// Whether the last change of the users has ended.
    var isApplied: Bool { !applied.isEmpty && applied != Self.unknown }

    /// The book after a person has changed users in etcd; only passwords that etcd then rejects are set again.
    var distrusted: UserBook {
        var book: UserBook = self
        book.applied = Self.unknown
        book.users = users.mapValues { $0.isEmpty || $0 == Self.unknown ? $0 : Self.unconfirmed }
        return book
    }

    /// The book for a cluster into which the users were copied; no comparison covers passwords, so they are set again.
    var copied: UserBook {
        var book: UserBook = distrusted
        book.applied = ""
        return book
    }

    /// The book for another cluster with data from an earlier time, of which only the passwords of root are known.
    var rootPasswords: UserBook { UserBook(rootPassword: rootPassword, formerRootPasswords: formerRootPasswords) }

    /// The passwords of which etcd requires one from root, unless a person has changed it there.
    var possibleRootPasswords: [String] {
        [rootPassword] + (isApplied ? [] : formerRootPasswords)
    }

    /// The book while steps are taken, which may be interrupted.
    ///
    /// It also names the users and roles that they create, so that a later record without these removes them. It has the
    /// password that root may get, because the Secret can change again before the next attempt.
    func expecting(_ steps: [UserPlan.Step], _ wanted: WantedUsers) -> UserBook {
        guard !steps.isEmpty else { return self }
        var book = self
        if !applied.isEmpty { book.applied = Self.unknown }
        for step in steps {
            switch step {
            case .addUser("root"), .setPassword("root"):
                guard !book.possibleRootPasswords.contains(wanted.rootPassword) else { continue }
                book.formerRootPasswords = [wanted.rootPassword] + formerRootPasswords.prefix(Self.passwordLimit - 1)
            case .addUser(let user), .setPassword(let user):
                let hasPassword = (wanted.passwords[user] ?? nil) != nil
                book.users[user] =
                    hasPassword && !steps.contains(.deleteUser(user)) ? Self.unconfirmed : Self.unknown
            case .addRole(let role):
                if role != "root" { book.roles.insert(role) }
            default: break
            }
        }
        return book
    }

    /// The book after everything that a record asks for was applied.
    func applying(_ wanted: WantedUsers) -> UserBook {
        var book = self
        let former = ([rootPassword] + formerRootPasswords.filter { $0 != rootPassword })
        book.formerRootPasswords = Array(former.filter { $0 != wanted.rootPassword }.prefix(Self.passwordLimit))
        book.formerUsers = formerUsers.union(users.keys).subtracting(wanted.users.keys)
        (book.rootPassword, book.applied, book.roles) = (
            wanted.rootPassword, wanted.fingerprint, Set(wanted.roles.keys)
        )
        book.users = [:]
        for user in wanted.users.keys {
            book.users[user] = Self.fingerprint(of: wanted.passwords[user] ?? nil, of: user)
        }
        return book
    }

    /// The book for data from an earlier time, which may have any former password and any former user.
    var setBack: UserBook {
        var book = self
        book.applied = Self.unknown
        for user in formerUsers.union(users.keys) { book.users[user] = Self.unknown }
        return book
    }

    static func fingerprint(of password: String?, of user: String) -> String {
        password.map { Hex.encode(SHA256.hash("\(user)\u{0}\($0)")) } ?? ""
    }
}

/// The users and roles that a record asks for, with the passwords from its Secrets.
struct WantedUsers: Equatable, Sendable {
    var rootPassword: String
    /// The password of each user; nil if the user logs in with a certificate.
    var passwords: [String: String?] = [:]
    /// The roles of each user.
    var users: [String: Set<String>] = [:]
    var roles: [String: Set<EtcdPermission>] = [:]
    /// The incarnation of a cluster in memory, which can start again without its users; empty for others.
    var incarnation: String = ""

    /// What the record asks for, in words.
    var summary: String {
        "root, \(users.count) \(users.count == 1 ? "user" : "users") and \(roles.count) "
            + (roles.count == 1 ? "role" : "roles")
    }

    var fingerprint: String {
        let users = users.sorted { $0.key < $1.key }.map { user in
            "\(user.key)\u{0}\(UserBook.fingerprint(of: passwords[user.key] ?? nil, of: user.key))\u{0}"
                + user.value.sorted().joined(separator: "\u{0}")
        }
        let roles = roles.sorted { $0.key < $1.key }.map { role in
            "\(role.key)\u{0}"
                + role.value.map { "\($0.access.rawValue) \($0.range)" }.sorted().joined(separator: "\u{0}")
        }
        let all = [rootPassword] + users + ["\u{1}"] + roles + (incarnation.isEmpty ? [] : [incarnation])
        return Hex.encode(SHA256.hash(all.joined(separator: "\u{2}")))
    }
}

extension WantedUsers {
    /// What a record asks for.
    init(_ auth: ClusterAuth, _ secrets: UserPasswords, in cluster: EtcdCluster? = nil) {
        self.init(rootPassword: secrets.root)
        if let cluster, cluster.spec.storage.isInMemory || cluster.status.recovery?.startsEmpty == true {
            incarnation = cluster.status.incarnation
        }
        for user in auth.users {
            users[user.name] = Set(user.roles)
            passwords.updateValue(secrets.users[user.name], forKey: user.name)
        }
        for role in auth.roles { roles[role.name] = Set(role.permissions.map(Self.permission)) }
    }

    private static func permission(_ permission: ClusterPermission) -> EtcdPermission {
        let access: EtcdPermission.Access =
            switch permission.access {
            case .read: .read
            case .write: .write
            case .readWrite: .readWrite
            }
        return EtcdPermission(access, on: permission.key.map { KeyRange.key($0) } ?? .prefix(permission.prefix ?? ""))
    }
}
