import Model
import Transport

extension EtcdClient {
    /// Whether authentication is enabled.
    ///
    /// - Throws: `EtcdError` with `unimplemented` before etcd 3.5.
    public func authStatus(timeout: Duration? = nil) async throws(EtcdError) -> AuthStatus {
        try await call(.authStatus, timeout: timeout)
    }

    /// Enables authentication.
    ///
    /// A user `root` with the role `root` must exist.
    public func authEnable(timeout: Duration? = nil) async throws(EtcdError) {
        try await change(.authEnable, timeout) { _ in }
    }

    public func authDisable(timeout: Duration? = nil) async throws(EtcdError) {
        try await change(.authDisable, timeout) { _ in }
    }

    /// Adds a user.
    ///
    /// Without a password, the common name of a client certificate identifies the user.
    public func userAdd(_ user: String, password: String?, timeout: Duration? = nil) async throws(EtcdError) {
        try require(user, "user")
        try await change(.userAdd, timeout) { writer in
            writer.string(1, user)
            writer.string(2, password ?? "")
            if password == nil { writer.message(3) { $0.bool(1, true) } }
        }
    }

    public func userRoles(_ user: String, timeout: Duration? = nil) async throws(EtcdError) -> [String] {
        try require(user, "user")
        let response: NamesResponse = try await call(.userGet, timeout: timeout) { $0.string(1, user) }
        return response.names
    }

    public func users(timeout: Duration? = nil) async throws(EtcdError) -> [String] {
        let response: NamesResponse = try await call(.userList, timeout: timeout)
        return response.names
    }

    public func userDelete(_ user: String, timeout: Duration? = nil) async throws(EtcdError) {
        try require(user, "user")
        try await change(.userDelete, timeout) { $0.string(1, user) }
    }

    public func userChangePassword(
        _ user: String, password: String, timeout: Duration? = nil
    ) async throws(EtcdError) {
        try require(user, "user")
        try await change(.userChangePassword, timeout) { writer in
            writer.string(1, user)
            writer.string(2, password)
        }
    }

    /// Gives a user the password of a bcrypt hash.
    ///
    /// etcd before 3.5 ignores the hash and stores the empty password, so every member must be newer.
    package func userChangePassword(_ user: String, hash: [UInt8]) async throws(EtcdError) {
        try require(user, "user")
        try await change(.userChangePassword, nil) { writer in
            writer.string(1, user)
            writer.string(3, Base64.encode(hash))
        }
    }

    public func userGrantRole(_ user: String, role: String, timeout: Duration? = nil) async throws(EtcdError) {
        try require(user, "user")
        try await change(.userGrantRole, timeout) { writer in
            writer.string(1, user)
            writer.string(2, role)
        }
    }

    public func userRevokeRole(_ user: String, role: String, timeout: Duration? = nil) async throws(EtcdError) {
        try require(user, "user")
        try await change(.userRevokeRole, timeout) { writer in
            writer.string(1, user)
            writer.string(2, role)
        }
    }

    /// Adds a role without permissions.
    public func roleAdd(_ role: String, timeout: Duration? = nil) async throws(EtcdError) {
        try await change(.roleAdd, timeout) { $0.string(1, role) }
    }

    public func rolePermissions(_ role: String, timeout: Duration? = nil) async throws(EtcdError) -> [EtcdPermission] {
        let response: RoleGetResponse = try await call(.roleGet, timeout: timeout) { $0.string(1, role) }
        return response.permissions
    }

    public func roles(timeout: Duration? = nil) async throws(EtcdError) -> [String] {
        let response: NamesResponse = try await call(.roleList, timeout: timeout)
        return response.names
    }

    public func roleDelete(_ role: String, timeout: Duration? = nil) async throws(EtcdError) {
        try await change(.roleDelete, timeout) { $0.string(1, role) }
    }

    public func roleGrantPermission(
        _ role: String, _ permission: EtcdPermission, timeout: Duration? = nil
    ) async throws(EtcdError) {
        try await change(.roleGrantPermission, timeout) { writer in
            writer.string(1, role)
            writer.message(2, permission)
        }
    }

    /// Revokes the permission on a range from a role.
    ///
    /// The range must be exactly the granted one.
    public func roleRevokePermission(
        _ role: String, on range: KeyRange, timeout: Duration? = nil
    ) async throws(EtcdError) {
        try await change(.roleRevokePermission, timeout) { writer in
            writer.string(1, role)
            writer.bytes(2, range.start)
            writer.bytes(3, range.encodedEnd)
        }
    }

    private func change(
        _ method: EtcdMethod, _ timeout: Duration?, _ request: (inout ProtobufWriter) -> Void
    ) async throws(EtcdError) {
        let _: HeaderResponse = try await call(method, timeout: timeout, request)
    }

    /// An empty name is rejected here, because etcd answers "user name is empty" also to a call without a token.
    private func require(_ name: String, _ what: String) throws(EtcdError) {
        guard name.isEmpty else { return }
        throw EtcdError(.invalidArgument, "the name of the \(what) is empty", endpoint: endpoint.url, wasSent: .no)
    }
}

extension EtcdClient {
    /// Whether a user can log in with a password; no one can while authentication is disabled.
    package func accepts(_ user: String, password: String) async throws(EtcdError) -> Bool {
        do throws(EtcdError) {
            let _: AuthenticateResponse = try await call(.authenticate, timeout: nil) { writer in
                writer.string(1, user)
                writer.string(2, password)
            }
            return true
        } catch {
            guard [.authNotEnabled, .wrongPassword, .authPrecondition].contains(error.code) else { throw error }
            return false
        }
    }

    /// Whether authentication is enabled, detected by a login attempt of a user that does not exist.
    ///
    /// etcd before 3.5 has no other way to show it.
    package func hasAuthentication(timeout: Duration? = nil) async throws(EtcdError) -> Bool {
        do throws(EtcdError) {
            let _: AuthenticateResponse = try await call(.authenticate, timeout: timeout) { writer in
                writer.string(1, "lodestone-asks-whether-authentication-is-on")
                writer.string(2, "x")
            }
            return true
        } catch {
            switch error.code {
            case .authNotEnabled: return false
            case .wrongPassword, .authPrecondition: return true
            default: throw error
            }
        }
    }
}
