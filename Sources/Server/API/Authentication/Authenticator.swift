import Crypto
import Model
import Transport

/// Authenticates the user of a request by a bearer token, or by a verified client certificate.
///
/// A request with a token is judged by the token only: a valid certificate does not help if the token is wrong. The same
/// applies to a request with the key of a browser session.
struct Authenticator: Sendable {
    let admins: BearerTokens
    let index: AccessIndex
    let certificates: CertificateUsers
    let sessions: BrowserSessions
    let cookie: SessionCookie
    let now: @Sendable () -> Timestamp

    /// Authenticates the user of a request.
    ///
    /// - Throws: `.unauthorized`. The message gives details only for a token that was valid once, so it reveals nothing
    ///   to
    ///   clients that guess.
    func requester(of request: HTTPServerRequest) throws(APIStatus) -> Requester {
        guard let header = request.header("authorization") else {
            if let key = request.header("x-lodestone-session") { return try requester(ofSession: key, request) }
            guard let certificate = request.client.certificate else {
                throw Self.refusal("send the bearer token or the client certificate from the kubeconfig")
            }
            return try certificates.requester(of: certificate, at: now())
        }
        let words = header.split(separator: " ", maxSplits: 1)
        switch (words.first?.lowercased(), words.count) {
        case ("bearer", 2): return try requester(ofToken: String(words[1]))
        case ("basic", _):
            throw Self.refusal(
                "user names with passwords are not supported; use a bearer token or a client certificate")
        default: throw Self.refusal("no valid bearer token was sent; use the one from the kubeconfig")
        }
    }

    /// Whether a user who was authenticated earlier still has a valid token or certificate.
    func isStillKnown(_ requester: Requester) -> Bool {
        if let session = requester.session, !sessions.isOpen(session, at: now()) { return false }
        switch requester.credential {
        case .adminToken: return true
        case .author: return false
        case .certificate(_, let epoch):
            return epoch >= certificates.trustEpoch && requester.expires.map { $0 > now() } ?? true
        case .token(let digest, _, let uid):
            guard let bytes = Hex.decode(digest), let token = index.token(digest: bytes) else { return false }
            return token.metadata.uid == uid && token.state(at: now()) == .active
        }
    }

    /// Authenticates the user of a browser session, which ends with the credential that began it.
    private func requester(ofSession key: String, _ request: HTTPServerRequest) throws(APIStatus) -> Requester {
        guard let cookie = cookie.value(in: request),
            let requester = sessions.requester(cookie: cookie, key: key, at: now())
        else { throw Self.refusal("the session has ended; log in again") }
        guard isStillKnown(requester) else {
            throw Self.refusal("the token or certificate of the session is no longer valid; log in again")
        }
        return requester
    }

    /// Authenticates the user of a bearer token.
    ///
    /// - Throws: `.unauthorized`.
    func requester(ofToken text: String) throws(APIStatus) -> Requester {
        let digest = SHA256.hash(text)
        if let user = admins.user(of: digest) {
            return Requester(user: user, groups: [Role.adminGroup], credential: .adminToken)
        }
        guard let token = index.token(digest: digest) else {
            throw Self.refusal("the bearer token is not valid; use the one from the kubeconfig")
        }
        switch token.state(at: now()) {
        case .active: break
        case .expired: throw Self.refusal("token \"\(token.metadata.name)\" has expired; ask for a new token")
        case .revoked: throw Self.refusal("token \"\(token.metadata.name)\" was revoked; ask for a new token")
        }
        return Requester(
            user: token.spec.user, groups: token.spec.groups,
            credential: .token(digest: token.spec.digest, name: token.metadata.name, uid: token.metadata.uid),
            expires: token.spec.expires)
    }

    static func refusal(_ reason: String) -> APIStatus {
        APIStatus(.unauthorized, "Unauthorized: \(reason)")
    }
}
