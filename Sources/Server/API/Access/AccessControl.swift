import Crypto
import Model
import Store
import Transport

/// Decides about every request: who the user is, what the user may do, and how often.
final class AccessControl: Sendable {
    let index = AccessIndex()
    let limits: RequestLimits
    let sessions = BrowserSessions()
    let cookie: SessionCookie
    let store: RecordStore
    private let admission: Admission
    private let admins: BearerTokens
    private let authenticator: Authenticator
    private let certificates: CertificateUsers
    private let watches = OpenWatches()
    private let rightsAge: RightsAge
    private let now: @Sendable () -> Timestamp

    init(_ options: APIServer.Options, store: RecordStore) {
        self.store = store
        admission = options.admission
        admins = options.tokens
        limits = RequestLimits(options.limits)
        now = options.now
        rightsAge = RightsAge(age: options.recordsAge)
        certificates = CertificateUsers(authority: options.authority)
        cookie = SessionCookie(isEncrypted: options.listener.tls != nil)
        authenticator = Authenticator(
            admins: options.tokens, index: index, certificates: certificates, sessions: sessions, cookie: cookie,
            now: options.now)
    }

    /// Re-authenticates clients whose certificate authority was removed.
    ///
    /// - Parameter epoch: The number of times that an authority of clients was removed so far.
    func trustChanged(to epoch: Int) {
        certificates.trustEpoch = epoch
    }

    /// Loads the roles, bindings and tokens, if this has not been done yet.
    ///
    /// - Throws: `.serviceUnavailable` and similar if they cannot be read; until then only the admin token of the data
    ///   directory could be recognised.
    func prepare() async throws(APIStatus) {
        try await answering { () async throws(StoreError) in try await index.load(from: store) }
    }

    /// Authenticates the user of a request.
    ///
    /// - Throws: `.unauthorized`; `.tooManyRequests` for an address with too many failures; `.forbidden` for
    ///   impersonation; `.serviceUnavailable` while the records are too old.
    func requester(of request: HTTPServerRequest) throws(APIStatus) -> Requester {
        let requester: Requester
        do throws(APIStatus) {
            requester = try authenticator.requester(of: request)
        } catch {
            throw rightsAge.refusal(of: nil) ?? limits.countFailure(from: request.client.network, error)
        }
        // Impersonation is not supported. A request that asks for it must fail, because it would run with more rights.
        guard !request.headers.contains(where: { $0.name.lowercased().hasPrefix("impersonate-") }) else {
            throw APIStatus(.forbidden, "impersonation is not supported by this server; send the request without it")
        }
        return try confirmed(requester)
    }

    /// Authenticates the user of a token that another program received.
    ///
    /// - Throws: `.unauthorized`.
    func requester(ofToken token: String) throws(APIStatus) -> Requester {
        try confirmed(try authenticator.requester(ofToken: token))
    }

    /// Authenticates the user of a token with which a browser logs in.
    ///
    /// - Throws: `.unauthorized`; `.tooManyRequests` for an address with too many failures.
    func requester(ofToken token: String, from request: HTTPServerRequest) throws(APIStatus) -> Requester {
        do throws(APIStatus) {
            return try requester(ofToken: token)
        } catch {
            throw rightsAge.refusal(of: nil) ?? limits.countFailure(from: request.client.network, error)
        }
    }

    /// Authenticates the user of a one-time code, which is then used up.
    ///
    /// - Throws: `.unauthorized`; `.tooManyRequests` for an address with too many failures.
    func requester(ofCode code: String, from request: HTTPServerRequest) throws(APIStatus) -> Requester {
        guard let requester = sessions.redeem(code, at: now()), authenticator.isStillKnown(requester) else {
            let refusal = Authenticator.refusal(
                "the link was used or is older than a minute; run \"lodestone ui\" again")
            throw limits.countFailure(from: request.client.network, refusal)
        }
        return try confirmed(requester)
    }

    /// Returns a user whose rights are known to be current.
    private func confirmed(_ requester: Requester) throws(APIStatus) -> Requester {
        if let refusal = rightsAge.refusal(of: requester) { throw refusal }
        return requester
    }

    /// Rejects an action that the user may not perform.
    ///
    /// - Throws: `.forbidden`.
    func require(_ action: AccessAttributes, of requester: Requester) throws(APIStatus) {
        if let refusal = refusal(of: action, to: requester) { throw refusal }
    }

    /// Returns the store with the access rights of a user.
    func gate(for requester: Requester, on other: RecordStore? = nil) -> RecordGate {
        RecordGate(
            store: other ?? store, index: index, witness: ChangeWitness(requester: requester, admission: admission),
            isMasked: masking(for: requester))
    }

    /// Returns the rules for writes of roles, bindings and tokens by a user.
    func rules(for requester: Requester) -> AccessGuard {
        AccessGuard(requester: requester, index: index) { [index, admins] digest in
            guard let bytes = Hex.decode(digest) else { return false }
            return index.token(digest: bytes) != nil || admins.user(of: bytes) != nil
        }
    }

    /// Removes the values that the user may not see, and ends a stream when the user loses the right to it.
    func guarded(
        _ response: HTTPServerResponse, _ target: RecordTarget, _ action: AccessAttributes, for requester: Requester
    ) -> HTTPServerResponse {
        watches.guarding(mask(of: target.kind.kind, for: requester)?.masked(response) ?? response, requester, action)
    }

    /// Ends a stream when the user loses the right to it.
    func guarded(
        _ response: HTTPServerResponse, _ action: AccessAttributes, for requester: Requester
    ) -> HTTPServerResponse {
        watches.guarding(response, requester, action)
    }

    /// Keeps roles, bindings and tokens current and ends streams of users who lose their rights, until the task is
    /// cancelled.
    func run() async {
        await withTaskGroup { group in
            group.addTask { await self.index.follow(self.store) }
            while !Task.isCancelled {
                // Both numbers only increase, so their sum changes when either does.
                let version = rightsAge.refusal(of: nil) == nil ? index.version + certificates.trustEpoch : .max
                watches.check(version: version, at: now()) { requester, action in
                    guard authenticator.isStillKnown(requester) else {
                        return Authenticator.refusal("the token or certificate is no longer valid")
                    }
                    return rightsAge.refusal(of: requester) ?? refusal(of: action, to: requester)
                }
                // An error means that the task was cancelled, which the loop checks.
                try? await Task.sleep(for: .seconds(1))
            }
            group.cancelAll()
        }
    }

    /// Returns the refusal of an action; nil if the user may perform it.
    func refusal(of action: AccessAttributes, to requester: Requester) -> APIStatus? {
        switch index.policy.decide(user: requester.user, groups: requester.groups, action) {
        case .allowed: nil
        case .denied(let reason): action.refusal(of: requester.user, because: reason)
        }
    }

    /// The mask for the records of a kind; nil if nothing in them can be hidden from the user.
    func mask(of kind: Kind, for requester: Requester) -> AnswerMask? {
        guard !requester.groups.contains(Role.adminGroup) else { return nil }
        if kind.isConfidential {
            return AnswerMask(kind: kind, isMasked: masking(for: requester)) { SecretMask.masked($0) }
        }
        guard kind == EtcdNotifier.kind else { return nil }
        let isMasked: @Sendable (RecordID) -> Bool = { [index] id in
            ![AccessVerb.update, .patch].contains { verb in
                let action: AccessAttributes = AccessAttributes(verb, kind, namespace: id.namespace, name: id.name)
                return index.policy.decide(user: requester.user, groups: requester.groups, action).isAllowed
            }
        }
        return AnswerMask(kind: kind, isMasked: isMasked) { NotifierMask.masked($0) }
    }

    /// Returns a function that checks whether a record's values are hidden from the user, by the current rights.
    private func masking(for requester: Requester) -> @Sendable (RecordID) -> Bool {
        { [index] id in
            guard id.kind.isConfidential else { return false }
            let action = AccessAttributes(.reveal, id.kind, namespace: id.namespace, name: id.name)
            return !index.policy.decide(user: requester.user, groups: requester.groups, action).isAllowed
        }
    }
}
