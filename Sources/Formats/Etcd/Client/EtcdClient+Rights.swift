extension EtcdClient {
    /// Reads all users and roles with one request for each; etcd shows no password, so the users have none.
    ///
    /// - Parameter version: The version before the first request. Later changes may be included.
    /// - Returns: The users and roles.
    package func rights(at version: AuthState.Version) async throws(EtcdError) -> AuthState {
        var state: AuthState = AuthState()
        state.version = version
        for name in try await users() {
            guard let roles = try await unlessDeleted({ () throws(EtcdError) in try await userRoles(name) }) else {
                continue
            }
            var user: AuthState.User = AuthState.User([])
            user.roles = roles.map { Array($0.utf8) }
            state.users[Array(name.utf8)] = user.message(named: Array(name.utf8))
        }
        for name in try await roles() {
            guard let granted = try await unlessDeleted({ () throws(EtcdError) in try await rolePermissions(name) })
            else { continue }
            var role: ProtobufWriter = ProtobufWriter()
            role.string(1, name)
            for permission in granted { role.message(2, permission) }
            state.roles[Array(name.utf8)] = role.bytes
        }
        return state
    }

    private func unlessDeleted<Answer>(_ read: () async throws(EtcdError) -> Answer) async throws(EtcdError) -> Answer?
    {
        do {
            return try await read()
        } catch {
            guard error.code == .authPrecondition else { throw error }
            return nil
        }
    }
}
