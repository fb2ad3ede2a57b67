import Model
import Synchronization
import System
package import Transport

/// Keeps the credentials of this machine fresh.
///
/// Each request asks for them, so an upload can outlast them.
///
/// They are renewed when half of their time has passed. If that fails, the old ones serve until they expire.
package final class RenewedCredentials: Sendable {
    private struct State {
        var issued: CredentialsIssuer.Issued?
        /// The error of the last attempt.
        var failure: ArchiveError?
        /// The time in which the origin is not asked again.
        ///
        /// A clock that is set back leaves it too.
        var rest: Range<Timestamp>?
    }

    /// The credentials of a place whose requests get them from here.
    package static let placeholder: S3Credentials = S3Credentials(accessKeyID: "", secretAccessKey: "")
    /// How long a failure, and keys from a file, are reused.
    private static let pause: Duration = .seconds(2)
    /// How long issued credentials without an end are reused.
    private static let lifetime: Duration = .seconds(900)
    private static let renewal: String = "renewal"

    private let issuer: CredentialsIssuer
    private let now: @Sendable () -> Timestamp
    private let state: Mutex<State> = Mutex(State())
    private let turn: Limiter = Limiter()

    package convenience init(_ source: S3CredentialsSource, engine: HTTPEngine) {
        self.init(source, engine: engine) { .now }
    }

    init(_ source: S3CredentialsSource, engine: HTTPEngine, now: @escaping @Sendable () -> Timestamp) {
        (issuer, self.now) = (CredentialsIssuer(source: source, engine: engine), now)
    }

    var engine: HTTPEngine { issuer.engine }

    /// The keys if the origin is keys without an end; nil if they need renewal.
    ///
    /// No server is asked.
    ///
    /// - Throws: `ArchiveError` with the code `misconfigured` if there is no origin.
    package func permanentKeys() throws(ArchiveError) -> S3Credentials? {
        try issuer.source.permanentKeys()
    }

    /// Valid credentials.
    ///
    /// - Throws: `ArchiveError`, `CancellationError`.
    func current() async throws -> S3Credentials {
        guard let valid else { return try await turn.run(Self.renewal) { try await renewIfDue() } }
        // One request waits for the origin, and the others continue.
        guard isDue, turn.take(Self.renewal) else { return valid }
        defer { turn.release(Self.renewal) }
        return try await renewIfDue()
    }

    /// Asks for other credentials after the storage has rejected these.
    func replace(_ rejected: S3Credentials) async throws -> S3Credentials {
        try await turn.run(Self.renewal) {
            state.withLock { if $0.issued?.credentials == rejected, $0.failure == nil { $0.rest = nil } }
            return try await renewIfDue()
        }
    }

    private var valid: S3Credentials? {
        state.withLock(\.issued).flatMap { issued in issued.expiry.map { now() < $0 } ?? true ? issued.credentials : nil
        }
    }

    private var isDue: Bool { !(state.withLock(\.rest)?.contains(now()) ?? false) }

    private func renewIfDue() async throws -> S3Credentials {
        if !isDue {
            if let valid { return valid }
            if let failure = state.withLock(\.failure) { throw failure }
        }
        do {
            let origin: CredentialsOrigin = try issuer.source.origin()
            let issued: CredentialsIssuer.Issued = try await issuer.issue(from: origin)
            let time: Timestamp = now()
            let usual: Duration = origin == .keys(issued.credentials) ? Self.pause : Self.lifetime
            let rest: Duration = issued.expiry.map { max(.zero, ($0 - time) / 2) } ?? usual
            state.withLock { $0 = State(issued: issued, rest: time..<time + rest) }
            return issued.credentials
        } catch let error as ArchiveError {
            let (time, old): (Timestamp, S3Credentials?) = (now(), valid)
            // An origin that hangs must not slow down every request that the old credentials can still make.
            let rest: Duration = old == nil ? Self.pause : .seconds(30)
            state.withLock { ($0.failure, $0.rest) = (error, time..<time + rest) }
            guard let old else { throw error }
            return old
        }
    }
}
