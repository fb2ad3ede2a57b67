import Model
import Transport

/// Begins, describes and ends the sessions of browsers: `/session` and `/session/code`.
struct SessionEndpoint: Sendable {
    let access: AccessControl
    let now: @Sendable () -> Timestamp

    /// Begins a session for the token or the one-time code in a request.
    ///
    /// - Returns: the response, and the user for the audit log.
    /// - Throws: `.unauthorized` for an invalid token or code; `.badRequest` if there is none.
    func begin(
        _ request: HTTPServerRequest
    ) throws(APIStatus) -> (response: HTTPServerResponse, requester: Requester) {
        let question = try RequestBody.question(request)
        let user: Requester
        if let token = question["token"]?.string {
            user = try access.requester(ofToken: token, from: request)
        } else if let code = question["code"]?.string {
            user = try access.requester(ofCode: code, from: request)
        } else {
            throw APIStatus(.badRequest, "the request has neither a token nor a code")
        }
        let (secrets, requester) = access.sessions.begin(for: user, at: now())
        var answer = description(of: requester)
        answer["key"] = .string(secrets.key)
        let cookie = access.cookie.header(secrets.cookie, for: request)
        return (.json(answer, status: 201, headers: [cookie]), requester)
    }

    /// Describes the user of a request, or ends the session.
    ///
    /// - Throws: `.methodNotAllowed`.
    func respond(_ request: HTTPServerRequest, of requester: Requester) throws(APIStatus) -> HTTPServerResponse {
        switch request.method {
        case "GET", "HEAD": return .json(description(of: requester))
        case "DELETE":
            if let session = requester.session { access.sessions.end(session) }
            return .json(description(of: requester), headers: [access.cookie.header("", for: request)])
        default: throw .methodNotAllowed
        }
    }

    /// Creates a one-time code for `lodestone ui`.
    ///
    /// - Throws: `.methodNotAllowed`; `.tooManyRequests` if too many codes are valid.
    func code(_ request: HTTPServerRequest, of requester: Requester) throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "POST" else { throw .methodNotAllowed }
        guard let code = access.sessions.makeCode(for: requester, at: now()) else {
            throw .tooMany("too many one-time codes are valid", 60)
        }
        return .json(
            ["code": .string(code), "expires": (now() + BrowserSessions.codeLifetime).encoded], status: 201)
    }

    private func description(of requester: Requester) -> Value {
        [
            "user": .string(requester.user), "groups": .array(requester.groups.map { .string($0) }),
            "expires": requester.expires?.encoded ?? .null, "time": now().encoded,
        ]
    }
}
