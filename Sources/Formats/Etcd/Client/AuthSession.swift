import Transport

/// The token that identifies the user to a member. It is requested at first use and again when the member no longer
/// knows it.
///
/// Simple tokens are stored in the memory of the member that issued them. They end with the member, or 300 s after
/// their last use. Many calls may detect this at the same time, and a password check is slow by design (bcrypt).
/// Therefore all calls wait for one login, which continues if they give up. The token leaves this file only in request
/// metadata.
actor AuthSession {
    /// A token, or no token if authentication is disabled.
    struct Token: Sendable, Equatable {
        fileprivate let text: String?
        fileprivate let serial: Int

        var metadata: [(name: String, value: String)] {
            text.map { [(name: "token", value: $0)] } ?? []
        }

        /// Whether a call that failed with this code may succeed after a new login.
        ///
        /// Authentication may have been enabled since "no token" was decided. etcd then takes the name in the client's
        /// certificate for the user, and reports that this user is missing or lacks a right.
        func isRefused(by code: EtcdError.Code) -> Bool {
            code == .unauthenticated || text == nil && (code == .permissionDenied || code == .authPrecondition)
        }
    }

    private typealias Outcome = Result<Token, EtcdError>

    private let endpoint: String
    private let authenticate: @Sendable () async throws(EtcdError) -> String
    private var current: Token?
    private var serial = 0
    private var isAuthenticating = false
    private var isReplacing = false
    private var waiting: [AsyncStream<Outcome>.Continuation] = []

    /// Creates a session that requests its tokens with `authenticate`.
    init(at endpoint: String, authenticate: @escaping @Sendable () async throws(EtcdError) -> String) {
        (self.endpoint, self.authenticate) = (endpoint, authenticate)
    }

    /// The token to use.
    ///
    /// It authenticates first if there is no token, or if the member rejected the current one (`refused`).
    /// The wait ends after `limit`; without one, when the login ends.
    func token(afterRefusalOf refused: Token? = nil, within limit: Duration? = nil) async throws(EtcdError) -> Token {
        if let current, current != refused { return current }
        let (outcomes, waiter) = AsyncStream.makeStream(of: Outcome.self)
        waiting.append(waiter)
        if !isAuthenticating {
            isAuthenticating = true
            // The request has a deadline.
            Task { await renew() }
        }
        let timer = limit.map { limit in
            Task {
                guard (try? await Task.sleep(for: limit)) != nil else { return }
                waiter.yield(.failure(unsent(.timeout, "no answer to the login before the deadline")))
            }
        }
        defer { timer?.cancel() }
        for await outcome in outcomes { return try outcome.get() }
        throw unsent(.cancelled, "the call was cancelled")
    }

    /// Requests another token in the background, because a call with this one got no answer.
    ///
    /// A simple token contains a raft index, and a member waits until it has reached that index. So the token of a
    /// former cluster hangs at a restored one. The token stays in use until there is a new one: a member without quorum
    /// issues none, but it still answers a Status.
    func doubt(_ token: Token) {
        guard token == current, token.text != nil, !isAuthenticating, !isReplacing else { return }
        isReplacing = true
        // The request has a deadline, and no call waits for it.
        Task { await replace(token) }
    }

    private func replace(_ token: Token) async {
        let outcome = await login()
        isReplacing = false
        if token == current, case .success(let new) = outcome { current = new }
    }

    private func login() async -> Outcome {
        do {
            return .success(next(try await authenticate()))
        } catch  where error.code == .authNotEnabled {
            return .success(next(nil))
        } catch {
            return .failure(error)
        }
    }

    private func renew() async {
        let outcome = await login()
        isAuthenticating = false
        current = try? outcome.get()  // After an error there is no token.
        for waiter in waiting { waiter.yield(outcome) }
        waiting = []
    }

    private func unsent(_ code: EtcdError.Code, _ message: String) -> EtcdError {
        EtcdError(code, message, endpoint: endpoint, wasSent: .no, isIdempotent: true)
    }

    private func next(_ text: String?) -> Token {
        serial += 1
        return Token(text: text, serial: serial)
    }
}
