/// What keeps the users of a cluster from being applied; the condition UsersReady has the reason.
public struct ClusterAuthStatus: Structure {
    public var failedUser: String?
    public var missingRole: String?

    public init() {}

    package init(failedUser: String?) { self.failedUser = failedUser }

    package init(missingRole: String?) { self.missingRole = missingRole }

    public static let fields: [Field<ClusterAuthStatus>] = [
        Field("failedUser", \.failedUser, "The user whose Secret cannot be used."),
        Field("missingRole", \.missingRole, "The role of a user that is neither in the spec nor in etcd."),
    ]
}
