extension AuthState {
    /// Reads all users and roles with one request for each; etcd shows no password, so the users have none.
    ///
    /// `version` is that before the first request. Later changes may be included.
    package static func survey(_ member: EtcdClient, at version: Version) async throws(EtcdError) -> AuthState {
        var state: AuthState = AuthState()
        state.version = version
        for name in try await member.users() {
            guard let roles = try await unlessDeleted({ () throws(EtcdError) in try await member.userRoles(name) })
            else {
                continue
            }
            var user: User = User([])
            user.roles = roles.map { Array($0.utf8) }
            state.users[Array(name.utf8)] = user.message(named: Array(name.utf8))
        }
        for name in try await member.roles() {
            guard
                let granted = try await unlessDeleted({ () throws(EtcdError) in try await member.rolePermissions(name) }
                )
            else { continue }
            var role: ProtobufWriter = ProtobufWriter()
            role.string(1, name)
            // From 3.6 on, etcd answers for root with a permission for all keys, which its database does not have.
            for permission in granted where name != "root" { role.message(2, permission) }
            state.roles[Array(name.utf8)] = role.bytes
        }
        return state
    }

    private static func unlessDeleted<Answer>(_ read: () async throws(EtcdError) -> Answer) async throws(EtcdError)
        -> Answer?
    {
        do {
            return try await read()
        } catch {
            guard error.code == .authPrecondition else { throw error }
            return nil
        }
    }
}
