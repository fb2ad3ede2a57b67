/// A user in a database file.
public struct StoredUser: Sendable, Equatable {
    public var name = ""
    /// Whether the user has a password.
    ///
    /// Without one, only a client certificate identifies the user.
    public var hasPassword = false

    /// Creates a user without a name.
    public init() {}
}

extension DatabaseFile {
    /// The users in the file, by name.
    ///
    /// - Throws: `DatabaseError`.
    public func users() throws(DatabaseError) -> [StoredUser] { try StoredLogin.all(in: self).map(\.user) }
}
