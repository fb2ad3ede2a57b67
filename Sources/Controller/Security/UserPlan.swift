import Etcd

/// Decides how the users and roles of etcd become those of a record: a pure function of both.
///
/// Users and roles that neither the record nor the book names are left alone, because a person added them.
struct UserPlan {
    /// A change in etcd.
    enum Step: Equatable, Sendable {
        case addRole(String)
        case grant(EtcdPermission, to: String)
        case revoke(KeyRange, from: String)
        case deleteRole(String)
        case addUser(String)
        case setPassword(String)
        case give(role: String, to: String)
        case take(role: String, from: String)
        case deleteUser(String)
    }

    /// The users and roles that the record asks for.
    var wanted: WantedUsers
    /// What was applied before.
    var book: UserBook
    /// The users in etcd; root and the wanted ones with their roles.
    var users: [String: Set<String>]
    /// The roles in etcd; the wanted ones with their permissions.
    var roles: [String: Set<EtcdPermission>]

    /// The changes, in their order.
    var steps: [Step] {
        var steps = rootSteps
        for (role, permissions) in wanted.roles.sorted(by: { $0.key < $1.key }) {
            if roles[role] == nil { steps.append(.addRole(role)) }
            let present = roles[role] ?? []
            // A permission for the same keys replaces the old one.
            let ranges = Set(permissions.map(\.range))
            let surplus = present.map(\.range).filter { !ranges.contains($0) }
            steps += surplus.sorted { $0.description < $1.description }.map { .revoke($0, from: role) }
            steps += permissions.subtracting(present).sorted { $0.range.description < $1.range.description }
                .map { .grant($0, to: role) }
        }
        for (user, granted) in wanted.users.sorted(by: { $0.key < $1.key }) {
            steps += self.steps(for: user, granted)
        }
        for user in book.users.keys.sorted() where wanted.users[user] == nil && users[user] != nil {
            steps.append(.deleteUser(user))
        }
        for role in book.roles.sorted() where wanted.roles[role] == nil && roles[role] != nil {
            steps.append(.deleteRole(role))
        }
        return steps
    }

    /// The users that a person added in etcd.
    var strangers: [String] {
        users.keys.filter { $0 != "root" && wanted.users[$0] == nil && book.users[$0] == nil }.sorted()
    }

    private var rootSteps: [Step] {
        var steps: [Step] = roles["root"] == nil ? [.addRole("root")] : []
        if users["root"] == nil {
            steps.append(.addUser("root"))
        } else if book.applied.isEmpty || book.applied == UserBook.unknown || book.rootPassword != wanted.rootPassword {
            steps.append(.setPassword("root"))
        }
        if !(users["root"]?.contains("root") ?? false) { steps.append(.give(role: "root", to: "root")) }
        return steps
    }

    private func steps(for user: String, _ granted: Set<String>) -> [Step] {
        var (steps, present): ([Step], Set<String>) = ([], users[user] ?? [])
        let password = wanted.passwords[user] ?? nil
        let (old, new) = (book.users[user], UserBook.fingerprint(of: password, of: user))
        if users[user] == nil {
            steps.append(.addUser(user))
        } else if old != new {
            // etcd cannot give a password to a user without one, or the reverse. Of other people's users it is unknown,
            // and so it is after an interruption.
            if password == nil || old?.isEmpty ?? false || old == UserBook.unknown {
                steps += [.deleteUser(user), .addUser(user)]
                present = []
            } else {
                steps.append(.setPassword(user))
            }
        }
        steps += present.subtracting(granted).sorted().map { .take(role: $0, from: user) }
        return steps + granted.subtracting(present).sorted().map { .give(role: $0, to: user) }
    }
}
