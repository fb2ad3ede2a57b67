import Model

/// The authenticated user of a request.
struct Requester: Sendable, Equatable {
    /// The credential that authenticated the user.
    enum Credential: Sendable, Equatable {
        /// The admin token of the data directory.
        case adminToken
        /// The token of an AccessToken record.
        case token(digest: String, name: String, uid: String)
        /// A verified client certificate, by its SHA-256, with the number of client authorities removed before. The
        /// number is the largest integer for certificates of the server's own authority, which is never removed.
        case certificate(fingerprint: String, trustEpoch: Int)
        /// No request: the controller acts for the author of a rollout or a custom resource, which the text names.
        case author(of: String)
    }

    /// The group of all authenticated users, as in Kubernetes.
    static let authenticated = "system:authenticated"

    let user: String
    let groups: [String]
    /// The credential that authenticated the user.
    let credential: Credential
    /// The expiry of the credential; nil if it never expires.
    let expires: Timestamp?
    /// The digest of the browser session that the credential began; nil for requests with the credential itself.
    let session: [UInt8]?

    init(
        user: String, groups: [String], credential: Credential, expires: Timestamp? = nil, session: [UInt8]? = nil
    ) {
        self.user = user
        self.groups = groups.filter { $0 != Self.authenticated } + [Self.authenticated]
        self.credential = credential
        self.expires = expires
        self.session = session
    }

    /// The same user in a browser session that ends at a time.
    func within(session: [UInt8], until end: Timestamp) -> Requester {
        Requester(user: user, groups: groups, credential: credential, expires: end, session: session)
    }

    /// The credential in short form, for the audit log.
    var method: String {
        switch credential {
        case .adminToken: "admin-token"
        case .author(let record): record
        case .token(_, let name, _): "token/\(name)"
        case .certificate(let fingerprint, _): "certificate/\(fingerprint.prefix(16))"
        }
    }
}
