/// The etcd user for requests and, for Local clusters, all users and roles.
public struct ClusterAuth: Structure {
    public var secretRef = LocalReference()
    /// Whether Lodestone enables etcd's authentication and manages the users and roles below; Local only.
    ///
    /// The Secret then contains the user root, and is created if it does not exist.
    public var enabled = false
    /// The users; Local only.
    public var users: [ClusterUser] = []
    /// The roles; Local only.
    public var roles: [ClusterRole] = []

    public init() {}

    public static let fields: [Field<ClusterAuth>] = [
        Field(
            "secretRef", \.secretRef, "A Secret with username and password. Required unless enabled is false.",
            required: true, .protects()),
        Field(
            "enabled", \.enabled,
            "Whether Lodestone enables etcd's authentication and manages users and roles. The Secret then contains the "
                + "user root, and is created if it does not exist. Local only. Only false turns it off again.",
            .protects(lowering: false)),
        Field(
            "users", \.users,
            "The users. Local only. Users and roles that others made in etcd stay. During an upgrade of etcd, "
                + "changes wait and the former passwords stay valid, because members of 3.4 would store an empty "
                + "password.",
            .atMost(1000), .keyed(by: "name"), .grantsAccess),
        Field("roles", \.roles, "The roles. Local only.", .atMost(1000), .keyed(by: "name"), .grantsAccess),
    ]

    func validate(at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        for (index, user) in users.enumerated() where user.name == "root" {
            problems.append(
                FieldProblem(
                    path.appending("users").appending(index).appending("name"), .forbidden,
                    "root always exists; its password is in the Secret \"\(secretRef.name)\""))
        }
        for (index, role) in roles.enumerated() {
            let place = path.appending("roles").appending(index)
            if role.name == "root" {
                problems.append(
                    FieldProblem(place.appending("name"), .forbidden, "the role root always exists and allows all"))
            }
            for (number, permission) in role.permissions.enumerated()
            where (permission.key == nil) == (permission.prefix == nil) {
                problems.append(
                    FieldProblem(
                        place.appending("permissions").appending(number), .required,
                        "must have either a key or a prefix; an empty prefix means all keys"))
            }
        }
        return problems
    }
}

/// An etcd user of a Local cluster.
public struct ClusterUser: Structure {
    public var name = ""
    /// A Secret with the `password`; created if it does not exist.
    public var secretRef: LocalReference?
    public var roles: [String] = []

    public init() {}

    public static let fields: [Field<ClusterUser>] = [
        Field("name", \.name, "The name of the user.", required: true, .nonEmpty),
        Field(
            "secretRef", \.secretRef,
            "A Secret with the password, which is created if it does not exist. Without it, the user logs in with a "
                + "client certificate."),
        Field("roles", \.roles, "The names of the user's roles.", .atMost(100), .set),
    ]
}

/// An etcd role of a Local cluster.
public struct ClusterRole: Structure {
    public var name = ""
    public var permissions: [ClusterPermission] = []

    public init() {}

    public static let fields: [Field<ClusterRole>] = [
        Field("name", \.name, "The name of the role.", required: true, .nonEmpty),
        Field(
            "permissions", \.permissions, "The keys that users with this role may read or write.", .atMost(1000)),
    ]
}

/// The keys that a role may read or write: one key, or all keys with a prefix.
public struct ClusterPermission: Structure {
    /// What a role may do with keys.
    public enum Access: String, Choice {
        case read = "Read"
        case write = "Write"
        case readWrite = "ReadWrite"
    }

    public var access = Access.readWrite
    /// The key, if the permission is for one key.
    public var key: String?
    /// The prefix of the keys; empty for all keys.
    public var prefix: String?

    public init() {}

    public static let fields: [Field<ClusterPermission>] = [
        Field("access", \.access, "Read, Write or ReadWrite."),
        Field("key", \.key, "The key, if the permission is for one key."),
        Field("prefix", \.prefix, "The prefix of the keys; an empty prefix means all keys.", keepsEmpty: true),
    ]
}
