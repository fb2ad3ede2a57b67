import Etcd
import Testing

@testable import Controller

/// The changes of users and roles, as a table.
struct UserPlanTests {
    /// etcd after the plan's changes, without real passwords.
    private struct Store {
        var users: [String: Set<String>] = [:]
        var roles: [String: Set<EtcdPermission>] = [:]
        var book = UserBook(rootPassword: "r")

        /// Carries out the plan as etcd would; a change that etcd rejects is recorded as an issue.
        mutating func apply(_ wanted: WantedUsers) -> [UserPlan.Step] {
            let steps = UserPlan(wanted: wanted, book: book, users: users, roles: roles).steps
            for step in steps {
                switch step {
                case .addRole(let role):
                    #expect(roles[role] == nil)
                    roles[role] = []
                case .grant(let permission, let role):
                    roles[role] = roles[role]?.filter { $0.range != permission.range }.union([permission])
                case .revoke(let range, let role):
                    #expect(roles[role]?.contains { $0.range == range } ?? false)
                    roles[role] = roles[role]?.filter { $0.range != range }
                case .deleteRole(let role):
                    roles[role] = nil
                    for user in users.keys { users[user]?.remove(role) }
                case .addUser(let user):
                    #expect(users[user] == nil)
                    users[user] = []
                case .setPassword(let user): #expect(users[user] != nil)
                case .give(let role, let user):
                    #expect(roles[role] != nil && users[user] != nil)
                    users[user]?.insert(role)
                case .take(let role, let user): #expect(users[user]?.remove(role) != nil)
                case .deleteUser(let user): users[user] = nil
                }
            }
            book.rootPassword = wanted.rootPassword
            book.applied = wanted.fingerprint
            book.roles = Set(wanted.roles.keys)
            book.users = [:]
            for user in wanted.users.keys {
                book.users[user] = UserBook.fingerprint(of: wanted.passwords[user] ?? nil, of: user)
            }
            return steps
        }
    }

    private static let orders = EtcdPermission(.readWrite, on: .prefix("/orders/"))

    private static var wanted: WantedUsers {
        var wanted = WantedUsers(rootPassword: "r")
        wanted.users = ["alice": ["orders"], "bob": []]
        wanted.passwords = ["alice": "a", "bob": nil]
        wanted.roles = ["orders": [orders]]
        return wanted
    }

    @Test("The first time, root, roles and users are created; the second time, nothing changes")
    func creation() {
        var store = Store()
        #expect(
            store.apply(Self.wanted) == [
                .addRole("root"), .addUser("root"), .give(role: "root", to: "root"), .addRole("orders"),
                .grant(Self.orders, to: "orders"), .addUser("alice"), .give(role: "orders", to: "alice"),
                .addUser("bob"),
            ])
        #expect(store.apply(Self.wanted).isEmpty)
        #expect(store.users == ["root": ["root"], "alice": ["orders"], "bob": []])
    }

    @Test("Each change of the record or of a Secret becomes the smallest change in etcd")
    func changes() {
        struct Case {
            var change: (inout WantedUsers) -> Void
            var steps: [UserPlan.Step]
        }
        let read = EtcdPermission(.read, on: .prefix("/orders/"))
        let cases: [Case] = [
            Case(change: { $0.rootPassword = "new" }, steps: [.setPassword("root")]),
            Case(change: { $0.passwords["alice"] = "new" }, steps: [.setPassword("alice")]),
            Case(change: { $0.passwords["bob"] = "now" }, steps: [.deleteUser("bob"), .addUser("bob")]),
            Case(
                change: { $0.passwords.updateValue(nil, forKey: "alice") },
                steps: [.deleteUser("alice"), .addUser("alice"), .give(role: "orders", to: "alice")]),
            Case(change: { $0.roles["orders"] = [read] }, steps: [.grant(read, to: "orders")]),
            Case(
                change: { $0.roles["orders"] = [] }, steps: [.revoke(.prefix("/orders/"), from: "orders")]),
            Case(change: { $0.users["bob"] = ["orders"] }, steps: [.give(role: "orders", to: "bob")]),
            Case(change: { $0.users["alice"] = [] }, steps: [.take(role: "orders", from: "alice")]),
            Case(change: { $0.users["bob"] = nil }, steps: [.deleteUser("bob")]),
            Case(
                change: { ($0.users["alice"], $0.roles["orders"]) = ([], nil) },
                steps: [.take(role: "orders", from: "alice"), .deleteRole("orders")]),
        ]
        for (number, one) in cases.enumerated() {
            var store = Store()
            _ = store.apply(Self.wanted)
            var wanted = Self.wanted
            one.change(&wanted)
            #expect(wanted.fingerprint != Self.wanted.fingerprint, "case \(number)")
            #expect(store.apply(wanted) == one.steps, "case \(number)")
            #expect(store.apply(wanted).isEmpty, "case \(number)")
        }
    }

    @Test("After an interruption, users that were created are removed if the record no longer names them")
    func interruption() {
        var store = Store()
        store.users["carol"] = []
        let plan = UserPlan(wanted: Self.wanted, book: store.book, users: store.users, roles: store.roles)
        store.book = store.book.expecting(plan.steps, Self.wanted)
        // Only the first steps were taken.
        store.roles = ["root": [], "orders": [Self.orders]]
        store.users = ["root": ["root"], "carol": [], "alice": ["orders"]]
        #expect(store.apply(WantedUsers(rootPassword: "r")).contains(.deleteUser("alice")))
        #expect(store.users == ["root": ["root"], "carol": []] && store.roles == ["root": []])
    }

    @Test("After an interruption, the former users are applied again")
    func returning() {
        var store = Store()
        _ = store.apply(Self.wanted)
        #expect(store.book.expecting([], Self.wanted) == store.book)
        store.book = store.book.expecting([.setPassword("alice")], Self.wanted)
        #expect(store.book.applied != Self.wanted.fingerprint && !store.book.applied.isEmpty)
        // Her clients keep their access.
        #expect(store.apply(Self.wanted) == [.setPassword("root"), .setPassword("alice")])
    }

    @Test(
        "After an interruption, the book has the password that root may have got",
        arguments: [
            ("", UserPlan.Step.addUser("root"), "new", ["old", "new"]),
            ("", .setPassword("root"), "old", ["old"]),
            ("applied", .setPassword("root"), "new", ["old", "new"]),
            ("applied", .setPassword("alice"), "old", ["old"]),
        ])
    func interruptedPassword(applied: String, step: UserPlan.Step, password: String, possible: [String]) {
        let wanted = WantedUsers(rootPassword: password)
        let book = UserBook(rootPassword: "old", applied: applied).expecting([step], wanted)
        #expect(book.possibleRootPasswords == possible)
        #expect(book.applying(wanted).possibleRootPasswords == [password])
    }

    @Test("Users and roles that a person added are left alone, unless the record names them")
    func strangers() {
        var store = Store()
        store.users = ["root": ["root"], "carol": ["ops"], "alice": ["ops"]]
        store.roles = ["root": [], "ops": []]
        let plan = UserPlan(wanted: Self.wanted, book: store.book, users: store.users, roles: store.roles)
        #expect(plan.strangers == ["carol"])
        // The password of an existing user is unknown, so it is set.
        #expect(plan.steps.starts(with: [.setPassword("root")]))
        #expect(plan.steps.contains(.setPassword("alice")))
        _ = store.apply(Self.wanted)
        #expect(store.users["carol"] == ["ops"] && store.roles["ops"] != nil)
        #expect(store.users["alice"] == ["orders"])
    }
}
