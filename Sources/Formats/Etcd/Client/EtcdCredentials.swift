/// A user name and its password.
///
/// No text form of the value shows the password.
public struct EtcdCredentials: Sendable, Hashable, CustomStringConvertible, CustomDebugStringConvertible,
    CustomReflectable
{
    public var user: String
    public var password: String

    public init(user: String, password: String) {
        self.user = user
        self.password = password
    }

    /// The user name, never the password.
    public var description: String { "user \(user)" }

    /// The user name, never the password.
    public var debugDescription: String { description }

    /// Only the user name, so that `dump` does not show the password.
    public var customMirror: Mirror { Mirror(self, children: ["user": user]) }
}

extension EtcdCredentials {
    /// Whether the member of a client accepts the password now; false also if its authentication is disabled.
    ///
    /// - Throws: `EtcdError` if the member cannot answer.
    public func areValid(at client: EtcdClient) async throws(EtcdError) -> Bool {
        do {
            _ = try await EtcdClient.authenticate(self, over: client.channel, timeout: client.timeout)
            return true
        } catch {
            if error.isRetryable { throw error }
            return false
        }
    }
}
