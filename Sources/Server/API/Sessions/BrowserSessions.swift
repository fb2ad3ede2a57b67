import Crypto
import Model
import Synchronization

/// The sessions of browsers, in memory: they end with the process, with the credential that began them, and after 12
/// hours.
///
/// A session has two secrets, and a request needs both. A browser sends the cookie also to other ports of the same host,
/// and with requests of pages from there; only the dashboard's own pages can read the key.
final class BrowserSessions: Sendable {
    struct Secrets: Sendable {
        let cookie: String
        let key: String
    }

    private struct State {
        var sessions: [[UInt8]: Requester] = [:]
        var codes: [[UInt8]: (requester: Requester, end: Timestamp)] = [:]
    }

    /// The longest duration of a session.
    static let lifetime = Duration.seconds(12 * 3_600)
    /// How long a one-time code is valid.
    static let codeLifetime = Duration.seconds(60)
    /// The largest number of sessions and codes; the session that ends first makes room for a new one.
    private static let capacity = 10_000

    private let state = Mutex(State())

    /// Begins a session with the rights of a user.
    func begin(for requester: Requester, at now: Timestamp) -> (secrets: Secrets, requester: Requester) {
        let secrets = Secrets(
            cookie: Hex.encode(RandomBytes.make(count: 32)), key: Hex.encode(RandomBytes.make(count: 32)))
        let digest = Self.digest(secrets.cookie, secrets.key)
        let end = min(requester.expires ?? now + Self.lifetime, now + Self.lifetime)
        let requester = requester.within(session: digest, until: end)
        state.withLock { state in
            state.sessions = state.sessions.filter { ($1.expires ?? now) > now }
            if state.sessions.count >= Self.capacity,
                let first = state.sessions.min(by: { ($0.value.expires ?? now) < ($1.value.expires ?? now) })
            {
                state.sessions[first.key] = nil
            }
            state.sessions[digest] = requester
        }
        return (secrets, requester)
    }

    /// Returns the user of a session; nil if there is no such session.
    ///
    /// The lookup need not take constant time, because a client cannot choose the bytes of a digest.
    func requester(cookie: String, key: String, at now: Timestamp) -> Requester? {
        let requester = state.withLock { $0.sessions[Self.digest(cookie, key)] }
        return requester.flatMap { ($0.expires ?? now) > now ? $0 : nil }
    }

    /// Whether a session has not ended.
    func isOpen(_ session: [UInt8], at now: Timestamp) -> Bool {
        let requester = state.withLock { $0.sessions[session] }
        return requester.map { ($0.expires ?? now) > now } ?? false
    }

    func end(_ session: [UInt8]) {
        state.withLock { $0.sessions[session] = nil }
    }

    /// Creates a one-time code with which a browser can begin a session of this user.
    func makeCode(for requester: Requester, at now: Timestamp) -> String? {
        let code = Hex.encode(RandomBytes.make(count: 32))
        return state.withLock { state in
            state.codes = state.codes.filter { $1.end > now }
            guard state.codes.count < Self.capacity else { return nil }
            state.codes[SHA256.hash(code)] = (requester, now + Self.codeLifetime)
            return code
        }
    }

    /// Returns the user of a one-time code, which is then used up.
    func redeem(_ code: String, at now: Timestamp) -> Requester? {
        let found = state.withLock { $0.codes.removeValue(forKey: SHA256.hash(code)) }
        return found.flatMap { $0.end > now ? $0.requester : nil }
    }

    private static func digest(_ cookie: String, _ key: String) -> [UInt8] {
        SHA256.hash("\(cookie).\(key)")
    }
}
