import Crypto

/// Admin tokens that are not stored as records; only their digests are kept in memory.
public struct BearerTokens: Sendable {
    private let users: [(digest: [UInt8], user: String)]

    /// Creates the table of users.
    ///
    /// - Parameter tokens: Each user's token.
    public init(_ tokens: [(token: String, user: String)]) {
        users = tokens.map { (SHA256.hash($0.token), $0.user) }
    }

    /// Returns the user of the token with this digest; nil if there is none.
    ///
    /// Every digest is compared, each in constant time, so that the response time reveals nothing about a token.
    func user(of digest: [UInt8]) -> String? {
        var found: String?
        for entry in users where ConstantTime.areEqual(entry.digest, digest) {
            found = entry.user
        }
        return found
    }
}
