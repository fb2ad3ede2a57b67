import Crypto
public import Etcd
import Synchronization
import Transport

/// Keeps the users, roles and passwords of a destination equal to those of its source.
///
/// No watch shows them, but etcd counts their changes in its auth revision. When that changes at either cluster, both
/// are read and the destination is corrected. The hashes of passwords are only in a snapshot, and etcd accepts a hash
/// from 3.5 on. With an older destination, a new password stays a difference unless the caller knows it.
public final class UserReplication: Sendable {
    /// The auth revisions of both clusters.
    public struct Mark: Sendable, Equatable {
        public let source: Int64
        public let destination: Int64

        public init(source: Int64, destination: Int64) { (self.source, self.destination) = (source, destination) }
    }

    /// What the last comparison has found.
    public struct Finding: Sendable, Equatable {
        /// The compared auth revisions; nil if a cluster does not show its one.
        public var mark: Mark?
        /// The differences that could not be corrected.
        public var differences: [ExactDifference] = []
    }

    /// One of the two clusters.
    public struct End: Sendable {
        let endpoints: EtcdEndpoints
        let login: EtcdCredentials?

        /// Creates an end; `login` is the user of its clients.
        public init(_ endpoints: EtcdEndpoints, login: EtcdCredentials?) {
            (self.endpoints, self.login) = (endpoints, login)
        }
    }

    /// Reads the hashes of all passwords from a snapshot of a member.
    public typealias Passwords = @Sendable (EtcdClient) async throws -> [String: [UInt8]]

    /// Finds the members that serve now.
    public typealias Serving = @Sendable () async throws -> EtcdEndpoints

    private struct State {
        var finding: Finding?
        var failure: String?
        var failures: Int = 0
        /// Whether all members of a cluster know AuthStatus, by the URL of its first one.
        var knowsStatus: [String: Bool] = [:]
        /// The last survey of a cluster with its auth revision, by the same URL.
        var surveys: [String: (survey: AuthSurvey, revision: Int64)] = [:]
    }

    private let source: End
    private let destination: End
    private let passwords: Passwords
    private let findDestination: Serving?
    private let wakeup: Wakeup = Wakeup()
    private let state: Mutex<State> = Mutex(State())

    public init(source: End, destination: End, passwords: @escaping Passwords, findDestination: Serving? = nil) {
        self.findDestination = findDestination
        (self.source, self.destination, self.passwords) = (source, destination, passwords)
    }

    /// What the last comparison has found; nil before the first.
    public var finding: Finding? { state.withLock { $0.finding } }

    /// Why several attempts in a row have failed; nil if they have not.
    public var lastingFailure: String? { state.withLock { $0.failures >= 3 ? $0.failure : nil } }

    /// Copies changes until the task is cancelled; failures of both clusters are retried.
    ///
    /// - Parameters:
    ///   - known: when both were last equal; nil if the destination is as its snapshot was. After `willWrite`, a later
    ///     run must get a mark, because equal auth revisions prove nothing any more.
    ///   - interval: how often the auth revisions are read.
    ///   - secrets: passwords that users of the source may have, by their names.
    ///   - willWrite: is called before the destination is changed.
    ///   - report: receives every new finding.
    /// - Throws: the errors of `report`; `CancellationError`.
    public func run(
        known: Mark?, interval: Duration = .seconds(5),
        secrets: @Sendable () async throws -> [String: String] = { [:] },
        willWrite: @Sendable () async throws -> Void = {},
        report: @Sendable (Finding) throws -> Void = { _ in }
    ) async throws {
        var isUntouched = known == nil
        while true {
            let former = finding
            var areReachable = false
            do {
                let mark = try await mark()
                areReachable = true
                let isKnown = mark != nil && (mark == known || isUntouched && mark?.source == mark?.destination)
                if former == nil || mark == nil || mark != former?.mark {
                    let new = try await copy(at: mark, comparesPasswords: mark != nil && !isKnown, secrets: secrets) {
                        isUntouched = false
                        try await willWrite()
                    }
                    state.withLock { $0.finding = new }
                }
                state.withLock { ($0.failure, $0.failures) = (nil, 0) }
            } catch {
                try Task.checkCancellation()
                // The replication of the keys reports a cluster that does not answer.
                state.withLock { ($0.failure, $0.failures) = areReachable ? ("\(error)", $0.failures + 1) : (nil, 0) }
            }
            if let finding, finding != former { try report(finding) }
            try await pause(for: interval * min(1 + state.withLock { $0.failures / 3 }, 12))
        }
    }

    /// Waits until `run` has copied all changes so far.
    ///
    /// - Throws: `ReplicationError`, with `unavailable` at the deadline.
    public func settle(until deadline: ContinuousClock.Instant) async throws {
        while try await differences() == nil {
            wakeup.wake()
            guard ContinuousClock.now < deadline, lastingFailure == nil else {
                throw ReplicationError(
                    .unavailable, "the users and roles",
                    "their last changes are not copied yet" + (lastingFailure.map { " (\($0))" } ?? ""),
                    remedy: "the operation is retried")
            }
            try await Task.sleep(for: .milliseconds(100))
        }
    }

    /// The present differences; nil if a cluster has changed since the last comparison.
    ///
    /// It needs a fixed number of requests, unless a cluster does not show its auth revision.
    ///
    /// - Throws: `ReplicationError`.
    public func differences() async throws -> [ExactDifference]? {
        guard let finding else { return nil }
        async let present = mark()
        // etcd does not count it as a change when authentication is enabled.
        async let isOnAtSource = SourceFreeze.hasAuthentication(source.endpoints)
        async let isOnAtDestination = SourceFreeze.hasAuthentication(destination.endpoints)
        guard try await present == finding.mark else { return nil }
        guard finding.mark != nil else {
            return try await AuthSurvey.read(source.endpoints).differences(of: AuthSurvey.read(destination.endpoints))
        }
        let (wanted, found) = try await (isOnAtSource, isOnAtDestination)
        let switched = ExactDifference.authentication(source: wanted, destination: found)
        guard wanted != found, !finding.differences.contains(switched) else { return finding.differences }
        state.withLock { $0.finding = nil }
        return nil
    }

    private func copy(
        at mark: Mark?, comparesPasswords: Bool, secrets: () async throws -> [String: String],
        willWrite: () async throws -> Void
    ) async throws -> Finding {
        var wanted = try await survey(of: source)
        var found = try await survey(of: destination)
        if !wanted.users.isEmpty, comparesPasswords || Set(wanted.users.keys) != Set(found.users.keys) {
            wanted.passwords = try await passwords(of: source)
            if !found.users.isEmpty { found.passwords = try await passwords(of: destination) }
            guard Set(wanted.passwords.keys) == Set(wanted.users.keys) else { throw Self.changing }
        }
        guard !wanted.differences(of: found).isEmpty else { return Finding(mark: mark) }
        try await requireHistory()
        let takesHashes = wanted.passwords == found.passwords ? true : try await destinationTakesHashes()
        let changes = wanted.changes(of: found, login: destination.login?.user, takesHashes: takesHashes)
        if !changes.isEmpty { try await willWrite() }
        for change in changes {
            try await ask(destination) { (client) throws(EtcdError) in try await apply(change, client) }
        }
        let hashes = changes.contains(where: \.setsPassword) ? try await passwords(of: destination) : found.passwords
        found = try await survey(of: destination)
        found.passwords = hashes
        var known = try await secrets()
        if let login = source.login { known[login.user] = login.password }
        for case .password(let user) in wanted.differences(of: found) where found.isEnabled {
            guard let password = known[user], try await share(password, of: user, willWrite) else { continue }
            found.passwords[user] = wanted.passwords[user]
        }
        let reached = try await revision(of: destination)
        let next = mark.flatMap { mark in reached.map { Mark(source: mark.source, destination: $0) } }
        // What was read during a change of the source may never have existed.
        if let mark, try await revision(of: source) != mark.source { throw Self.changing }
        return Finding(mark: next, differences: wanted.differences(of: found))
    }

    /// Reads only the new users and roles of a cluster, if its auth revision proves that the others are unchanged.
    private func survey(of end: End) async throws -> AuthSurvey {
        let name: String = end.endpoints.clients[0].endpoint.url
        let former: (survey: AuthSurvey, revision: Int64)? = state.withLock { $0.surveys.removeValue(forKey: name) }
        guard let before = try await revision(of: end) else { return try await AuthSurvey.read(end.endpoints) }
        var survey: AuthSurvey = try await AuthSurvey.read(end.endpoints, known: former?.survey ?? AuthSurvey())
        var after: Int64? = try await revision(of: end)
        if let former, after != before || before - former.revision != survey.leastChanges(since: former.survey) {
            survey = try await AuthSurvey.read(end.endpoints)
            after = try await revision(of: end)
        }
        if after == before { state.withLock { [survey] in $0.surveys[name] = (survey, before) } }
        return survey
    }

    /// Requires that the source has the destination's history; one that lost its data has lost its users too.
    private func requireHistory() async throws {
        let first = try await ask(destination) { (client) throws(EtcdError) in
            try await PageLimit.firstKeys(of: .all, at: client, limit: SourceHistory.most)
        }
        try await SourceHistory(source.endpoints, seen: first.header.revision, witnesses: first.keyValues).check()
    }

    /// Whether a user has a password at both clusters, after it was set at the destination if necessary.
    ///
    /// Two hashes of one password differ.
    private func share(_ password: String, of user: String, _ willWrite: () async throws -> Void) async throws -> Bool {
        func isAccepted(at end: End) async throws -> Bool {
            try await ask(end) { (client) throws(EtcdError) in try await client.accepts(user, password: password) }
        }
        guard try await isAccepted(at: source) else { return false }
        if try await isAccepted(at: destination) { return true }
        guard user != destination.login?.user else { return false }
        try await willWrite()
        try await ask(destination) { (client) throws(EtcdError) in
            try await client.userChangePassword(user, password: password)
        }
        return try await isAccepted(at: destination)
    }

    private static let changing: ReplicationError = ReplicationError(
        .unavailable, "the source", "its users or roles changed while they were read", remedy: "they are read again")

    private func apply(_ change: AuthSurvey.Change, _ client: EtcdClient) async throws(EtcdError) {
        // No one knows this password.
        let unknown = Hex.encode(RandomBytes.make(count: 24))
        switch change {
        case .addRole(let role): try await client.roleAdd(role)
        case .grant(let permission, let role): try await client.roleGrantPermission(role, permission)
        case .revoke(let range, let role): try await client.roleRevokePermission(role, on: range)
        case .deleteRole(let role): try await client.roleDelete(role)
        case .addUser(let user, let hasPassword): try await client.userAdd(user, password: hasPassword ? unknown : nil)
        case .setPassword(let user, let hash): try await client.userChangePassword(user, hash: hash)
        case .setOwnPassword:
            if let login = destination.login {
                try await client.userChangePassword(login.user, password: login.password)
            }
        case .give(let role, let user): try await client.userGrantRole(user, role: role)
        case .take(let role, let user): try await client.userRevokeRole(user, role: role)
        case .deleteUser(let user): try await client.userDelete(user)
        case .enable(true): try await client.authEnable()
        case .enable(false): try await client.authDisable()
        }
    }

    private func passwords(of end: End) async throws -> [String: [UInt8]] {
        // The member that answers has applied all earlier changes.
        let member = try await ask(end) { (client) throws(EtcdError) in
            _ = try await client.latestRevision()
            return client
        }
        return try await passwords(member)
    }

    /// Whether all members of the destination take a hash, also one that was down or a learner at the start.
    private func destinationTakesHashes() async throws -> Bool {
        do {
            return try await isAllNew(destination)
        } catch let error as ReplicationError {
            guard let findDestination else { throw error }
            return try await isAllNew(End(try await findDestination(), login: destination.login))
        }
    }

    /// Whether all members run etcd 3.5 or newer.
    private func isAllNew(_ end: End) async throws -> Bool {
        for member in end.endpoints.clients {
            let version = try await member.status().version.split(separator: ".").prefix(2).compactMap { Int($0) }
            if version.lexicographicallyPrecedes([3, 5]) { return false }
        }
        let list = try await ask(end) { (client) throws(EtcdError) in try await client.memberList() }
        guard list.members.count == end.endpoints.clients.count else {
            throw ReplicationError(
                .unavailable, ClusterHead.name(end.endpoints), "the version of one of its members is unknown",
                remedy: "passwords are copied when all members serve")
        }
        return true
    }

    private func mark() async throws -> Mark? {
        async let ofSource = revision(of: source)
        async let ofDestination = revision(of: destination)
        guard let first = try await ofSource, let second = try await ofDestination else { return nil }
        return Mark(source: first, destination: second)
    }

    private func revision(of end: End) async throws -> Int64? {
        let name = end.endpoints.clients[0].endpoint.url
        // A member of etcd 3.4 ends when it applies an AuthStatus that a newer member has proposed.
        let knowsStatus =
            if let known = state.withLock({ $0.knowsStatus[name] }) { known } else {
                (try? await isAllNew(end)) ?? false
            }
        let revision = try await ask(end) { (client) throws(EtcdError) -> Int64? in
            if knowsStatus { return Int64(clamping: try await client.authStatus().authRevision) }
            _ = try await client.latestRevision()
            do throws(EtcdError) {
                return try await EtcdPages(client).authRevisionMetric()
            } catch {
                // With --listen-client-http-urls, this port speaks only gRPC.
                guard error.code == .unavailable else { throw error }
                return nil
            }
        }
        // Without the metric, the versions are read again.
        state.withLock { $0.knowsStatus[name] = revision == nil ? nil : knowsStatus }
        return revision
    }

    private func pause(for duration: Duration) async throws {
        await withTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { if (try? await Task.sleep(for: duration)) != nil { self.wakeup.wake() } }
            await wakeup.wait()
        }
        try Task.checkCancellation()
    }

    @discardableResult
    private func ask<Answer: Sendable>(
        _ end: End, _ call: (EtcdClient) async throws(EtcdError) -> Answer
    ) async throws(ReplicationError) -> Answer {
        do {
            return try await end.endpoints.perform(call)
        } catch {
            throw ReplicationError(error, ClusterHead.name(end.endpoints))
        }
    }
}
